{{/*
What Kubernetes has of this release, as JSON: the StatefulSet, the numbers of its ready pods, the annotations of its claims by their numbers,
whether any pod is ready (also while the StatefulSet is deleted to enlarge the volumes),
and whether founding.yaml has marked a restore. All are empty for tools that render without a cluster. The result is kept in the context, so
that all templates decide on one state.
*/}}
{{- define "webetcd.live" -}}
{{- if not (hasKey . "webetcdLive") -}}
  {{- $name := include "webetcd.name" . -}}
  {{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
  {{- $ready := dict -}}
  {{- $hasReadyPod := false -}}
  {{- range $index := until (dig "spec" "replicas" .Values.size $set | int) -}}
    {{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $index) -}}
    {{- range dig "status" "conditions" list $pod -}}
      {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) -}}
        {{- $hasReadyPod = true -}}
        {{- if $set }}{{ $_ := set $ready (toString $index) true }}{{ end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- $claims := dict -}}
  {{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items -}}
    {{- if regexMatch (printf "^data-%s-[0-9]+$" $name) .metadata.name -}}
      {{- $_ := set $claims (splitList "-" .metadata.name | last) (.metadata.annotations | default dict) -}}
    {{- end -}}
  {{- end -}}
  {{- $isMarked := (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-founding" $name)).immutable -}}
  {{- $_ := set . "webetcdLive" (dict "set" $set "ready" $ready "hasReadyPod" $hasReadyPod "claims" $claims "isMarked" $isMarked | toJson) -}}
{{- end -}}
{{ .webetcdLive }}
{{- end }}

{{/* The size that the installed StatefulSet declares; 0 without one. */}}
{{- define "webetcd.liveSize" -}}
{{- $size := 0 -}}
{{- range dig "set" "spec" "template" "spec" "containers" list (include "webetcd.live" . | fromJson) -}}
  {{- if eq .name "webetcd" -}}
    {{- range .env }}{{ if eq .name "ETCD_CLUSTER_SIZE" }}{{ $size = .value }}{{ end }}{{ end -}}
  {{- end -}}
{{- end -}}
{{ $size }}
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
