# For clients: leads to any member that is ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "webetcd.metadata" (list . "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "webetcd.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client{{ with .Values.service.nodePort }}, nodePort: {{ int . }}{{ end }}}
---
# Gives each member its own name, also before it is ready, since members need each other to become ready.
apiVersion: v1
kind: Service
metadata: {{- include "webetcd.metadata" (list . "-members") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "webetcd.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
    - {name: metrics, port: 2381, targetPort: metrics}
