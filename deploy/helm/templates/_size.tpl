{{/*
The number of pods. When the size is lowered, the pods stay: the members need their quorum to remove the last ones. A later upgrade drops the
spare pods, once their members can have been removed. Tools that render without a cluster see no pods, and use the value "minPods".

A spare pod is also unready while it restarts. The members remove it only when all that stay run with a size that was lowered while it existed,
which their list of URLs shows. Otherwise the spare pod is from growth that has not finished, and goes only if it has no volume to join with.
*/}}
{{- define "webetcd.pods" -}}
{{- $live := include "webetcd.live" . | fromJson -}}
{{- $wanted := max .Values.size .Values.minPods | int -}}
{{- $running := dig "spec" "replicas" 0 $live.set | int -}}
{{- /* Some recipes delete the StatefulSet, and leave its pods running. */ -}}
{{- range $index, $_ := $live.pods }}{{ $running = max $running (add1 $index) | int }}{{ end -}}
{{- $mayDrop := true -}}
{{- range $spare := untilStep $wanted $running 1 -}}
  {{- if dig (toString $spare) "isReady" false $live.pods }}{{ $mayDrop = false }}{{ end -}}
  {{- range until (int $.Values.size) -}}
    {{- $pod := get $live.pods (toString .) | default dict -}}
    {{- $excludesSpare := or (gt (int $pod.joins) $spare) (not (hasKey $live.bound (toString $spare))) -}}
    {{- if not (and $pod.isReady (le (int $pod.size) $wanted) $excludesSpare) }}{{ $mayDrop = false }}{{ end -}}
  {{- end -}}
{{- end -}}
{{ ternary $wanted $running $mayDrop }}
{{- end }}
