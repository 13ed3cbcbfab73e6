{{- if .Values.ingress.enabled }}
{{- /* A page keeps its state at one member, over a connection that stays open. Other controllers ignore these annotations. */}}
{{- /* Uploads have no limit, so they must pass through: the controller would store them before a member has checked the login. */}}
{{- $nginx := dict
  "nginx.ingress.kubernetes.io/backend-protocol" (include "webetcd.clientScheme" . | upper)
  "nginx.ingress.kubernetes.io/affinity" "cookie"
  "nginx.ingress.kubernetes.io/proxy-read-timeout" "3600"
  "nginx.ingress.kubernetes.io/proxy-request-buffering" "off"
  "nginx.ingress.kubernetes.io/proxy-body-size" "0" }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "webetcd.metadata" (list . "") | nindent 2 }}
  annotations: {{- mergeOverwrite $nginx .Values.ingress.annotations | toYaml | nindent 4 }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote .Values.ingress.host }}]
      {{- with .Values.ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote .Values.ingress.host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ include "webetcd.name" . | quote }}, port: {name: client}}
{{- end }}
