{{- include "webetcd.check" . -}}
{{- include "webetcd.checkUpgrade" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "webetcd.metadata" (list . "") | nindent 2 }}
  annotations:
    webetcd/peer-scheme: {{ include "webetcd.peerScheme" . }}
    webetcd/pod-hash: {{ include "webetcd.podHash" . | quote }}
    {{- if include "webetcd.isRestored" . }}
    webetcd/restored: "true"
    {{- end }}
spec:
  serviceName: {{ include "webetcd.name" . }}-members
  replicas: {{ if include "webetcd.isRestoring" . }}0{{ else }}{{ include "webetcd.pods" . }}{{ end }}
  # A cluster is founded when all its members answer, and none is ready before.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "webetcd.selector" . | nindent 6 }}
  template: {{- include "webetcd.member" . | nindent 4 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        {{- /*
        Kubernetes refuses every change of a claim template. A tool that cannot read the cluster forgets a restore when restore.from is cleared,
        and may prune the claims. With this mark it cannot start pods that would found an empty cluster. Helm keeps what is installed.
        */}}
        {{- $isMarked := include "webetcd.isRestored" . }}
        {{- with (include "webetcd.live" . | fromJson).set }}
          {{- $isMarked = first .spec.volumeClaimTemplates | dig "metadata" "annotations" "webetcd/restored" "" }}
        {{- end }}
        {{- if $isMarked }}
        annotations:
          webetcd/restored: "true"
        {{- end }}
      spec: {{- include "webetcd.claim" . | nindent 8 }}
