{{/*
What Kubernetes has of this release, as JSON. Pods and claims are listed by their numbers.
  set          the StatefulSet
  pods         whether each pod is ready, the size that it runs with, and the number of URLs that it joins
  ready        the ready pods of the StatefulSet
  hasReadyPod  whether any pod is ready, also while the StatefulSet is deleted to enlarge the volumes
  claims       the annotations of each claim
  bound        the claims that have got a volume
  isMarked     whether founding.yaml has marked a restore
All are empty for tools that render without a cluster. The result is kept in the context, so that all templates decide on one state.
*/}}
{{- define "webetcd.live" -}}
{{- if not (hasKey . "webetcdLive") -}}
  {{- $name := include "webetcd.name" . -}}
  {{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
  {{- $claims := dict -}}
  {{- $bound := dict -}}
  {{- $count := .Values.size -}}
  {{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items -}}
    {{- if regexMatch (printf "^data-%s-[0-9]+$" $name) .metadata.name -}}
      {{- $index := splitList "-" .metadata.name | last -}}
      {{- $_ := set $claims $index (.metadata.annotations | default dict) -}}
      {{- if ne (dig "status" "phase" "" .) "Pending" }}{{ $_ := set $bound $index true }}{{ end -}}
      {{- /* A longer number is a date in the name of a copy. */ -}}
      {{- if le (len $index) 2 }}{{ $count = max $count (add1 $index) }}{{ end -}}
    {{- end -}}
  {{- end -}}
  {{- $pods := dict -}}
  {{- $ready := dict -}}
  {{- $hasReadyPod := false -}}
  {{- range $index := until (dig "spec" "replicas" $count $set | int) -}}
    {{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $index) -}}
    {{- if and $pod (not (dig "metadata" "deletionTimestamp" "" $pod)) -}}
      {{- $size := include "webetcd.variable" (list $pod "ETCD_CLUSTER_SIZE") | int -}}
      {{- $joins := include "webetcd.variable" (list $pod "ETCD_JOIN") | splitList "," | len -}}
      {{- $isReady := false -}}
      {{- range dig "status" "conditions" list $pod -}}
        {{- if and (eq .type "Ready") (eq .status "True") }}{{ $isReady = true }}{{ end -}}
      {{- end -}}
      {{- $_ := set $pods (toString $index) (dict "isReady" $isReady "size" $size "joins" $joins) -}}
      {{- $hasReadyPod = or $hasReadyPod $isReady -}}
      {{- if and $set $isReady }}{{ $_ := set $ready (toString $index) true }}{{ end -}}
    {{- end -}}
  {{- end -}}
  {{- $isMarked := (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-founding" $name)).immutable -}}
  {{- $live := dict "set" $set "pods" $pods "ready" $ready "hasReadyPod" $hasReadyPod "claims" $claims "bound" $bound "isMarked" $isMarked -}}
  {{- $_ := set . "webetcdLive" (toJson $live) -}}
{{- end -}}
{{ .webetcdLive }}
{{- end }}

{{/* The size that the installed StatefulSet declares; 0 without one. */}}
{{- define "webetcd.liveSize" -}}
{{- $template := dig "set" "spec" "template" dict (include "webetcd.live" . | fromJson) -}}
{{ include "webetcd.variable" (list $template "ETCD_CLUSTER_SIZE") | int }}
{{- end }}

{{/* The value of a member's variable. Takes a list: a pod or its template, and the name. */}}
{{- define "webetcd.variable" -}}
{{- range dig "spec" "containers" list (first .) -}}
  {{- if eq .name "webetcd" -}}
    {{- range .env }}{{ if eq .name (last $) }}{{ .value }}{{ end }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* The names of the installed pods that are to stay and are not ready, separated by spaces. */}}
{{- define "webetcd.unreadyPods" -}}
{{- $live := include "webetcd.live" . | fromJson -}}
{{- $pods := list -}}
{{- range until (min (dig "spec" "replicas" 0 $live.set) .Values.size | int) -}}
  {{- if not (hasKey $live.ready (toString .)) }}{{ $pods = append $pods (printf "%s-%d" (include "webetcd.name" $) .) }}{{ end -}}
{{- end -}}
{{ join " " $pods }}
{{- end }}

{{/* The claims that remain of a larger cluster, separated by spaces. */}}
{{- define "webetcd.spareClaims" -}}
{{- $claims := list -}}
{{- range $index, $_ := (include "webetcd.live" . | fromJson).claims -}}
  {{- if ge (int $index) (int $.Values.size) }}{{ $claims = append $claims (printf "data-%s-%s" (include "webetcd.name" $) $index) }}{{ end -}}
{{- end -}}
{{ join " " $claims }}
{{- end }}

{{/* Not empty while the Jobs of a restore run in place of the members. */}}
{{- define "webetcd.isRestoring" }}{{ if and .Values.restore.from (not .Values.restore.done) }}true{{ end }}{{ end }}

{{/* Not empty if the data of this release comes from a restore. Claims of earlier charts have only Helm's own annotation. */}}
{{- define "webetcd.isRestored" -}}
{{- $live := include "webetcd.live" . | fromJson -}}
{{- $isRestored := or .Values.restore.from $live.isMarked -}}
{{- range $live.claims -}}
  {{- if or (hasKey . "webetcd/restored") (hasKey . "meta.helm.sh/release-name" | and (hasKey . "helm.sh/resource-policy")) -}}
    {{- $isRestored = true -}}
  {{- end -}}
{{- end -}}
{{ if $isRestored }}true{{ end }}
{{- end }}

{{/* Not empty if this upgrade changes the pods. Earlier charts have left no hash. */}}
{{- define "webetcd.changesPods" -}}
{{- $set := (include "webetcd.live" . | fromJson).set -}}
{{- if and $set (ne (dig "metadata" "annotations" "webetcd/pod-hash" "" $set) (include "webetcd.podHash" .)) }}true{{ end -}}
{{- end }}
