{{- include "webetcd.check" . -}}
{{- include "webetcd.checkUpgrade" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "webetcd.metadata" (list . "") | nindent 2 }}
  annotations:
    webetcd/peer-scheme: {{ include "webetcd.peerScheme" . }}
    webetcd/pod-hash: {{ include "webetcd.podHash" . | quote }}
    {{- with .Values.restore.from }}
    webetcd/restore-from: {{ quote . }}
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
      spec: {{- include "webetcd.claim" . | nindent 8 }}
