{{- if .Values.disruptionBudget.enabled }}
# Maintenance, such as draining a machine, takes one member away at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "webetcd.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "webetcd.selector" . | nindent 6 }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
# Only members reach the peer port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "webetcd.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "webetcd.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2379}, {port: 2380}]
      from:
        - podSelector:
            matchLabels: {{- include "webetcd.selector" . | nindent 14 }}
    - ports: [{port: 2379}]
      {{- with .Values.networkPolicy.clients }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports: [{port: 2381}]
{{- end }}
