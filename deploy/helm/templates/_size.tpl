{{/*
The number of pods. When the size is lowered, the pods stay: the members need their quorum to remove the last ones. A later upgrade drops the
spare pods, once they are no longer ready and all others are. Tools that render without a cluster see no pods, and use the value "minPods".
*/}}
{{- define "webetcd.pods" -}}
{{- $live := include "webetcd.live" . | fromJson -}}
{{- $wanted := max .Values.size .Values.minPods | int -}}
{{- $running := dig "spec" "replicas" 0 $live.set | int -}}
{{- $mayDrop := empty (include "webetcd.unreadyPods" .) -}}
{{- range $index, $_ := $live.ready -}}
  {{- if ge (int $index) $wanted }}{{ $mayDrop = false }}{{ end -}}
{{- end -}}
{{ ternary $wanted (max $wanted $running) $mayDrop }}
{{- end }}
