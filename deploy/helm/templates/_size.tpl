{{/*
The number of pods. When the size is lowered, the pods stay: the members need their quorum to remove the last ones. A later upgrade drops the
spare pods, once they are no longer ready and all others are. Tools that render without a cluster see no pods, and use the value "minPods".
*/}}
{{- define "webetcd.pods" -}}
{{- $name := include "webetcd.name" . -}}
{{- $wanted := max .Values.size .Values.minPods | int -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int -}}
{{- $mayDrop := true -}}
{{- if gt $running $wanted -}}
  {{- range $index := until $running -}}
    {{- $isReady := false -}}
    {{- range lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $index) | dig "status" "conditions" list -}}
      {{- if and (eq .type "Ready") (eq .status "True") }}{{ $isReady = true }}{{ end -}}
    {{- end -}}
    {{- if and (lt $index (int $.Values.size)) (not $isReady) }}{{ $mayDrop = false }}{{ end -}}
    {{- if and (ge $index $wanted) $isReady }}{{ $mayDrop = false }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- if and .Values.restore.from $running -}}
  {{- fail "restore.from would stop this running cluster. Restore into a release of another name, or uninstall and delete the volumes first." -}}
{{- end -}}
{{ ternary (ternary $wanted $running $mayDrop) 0 (empty .Values.restore.from) }}
{{- end }}
