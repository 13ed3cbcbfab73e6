{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace (include "webetcd.authSecret" .) }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "webetcd.metadata" (list . "-root") | nindent 2 }}
  annotations:
    # The volumes outlive the release, and their data has this password.
    helm.sh/resource-policy: keep
data:
  {{- /* The password also stays when auth.passwordKey changes. */}}
  {{- $password := dig "data" dict $existing | values | sortAlpha | first | default (randAlphaNum 32 | b64enc) }}
  {{ quote .Values.auth.passwordKey }}: {{ dig "data" .Values.auth.passwordKey $password $existing | quote }}
{{- end }}
