{{- /* Without cert-manager, Helm makes an authority and a certificate for each port. An upgrade keeps both, unless the host names change. */}}
{{- range $port := list "client" "peer" }}
{{- $tls := get $.Values.tls $port }}
{{- if and $tls.enabled (not $tls.existingSecret) (not $.Values.tls.certManager.enabled) }}
{{- $name := include "webetcd.tlsSecret" (list $ $port) }}
{{- $hostNames := include "webetcd.hostNames" (list $ $port) }}
{{- $days := 3650 }}
{{- $authority := dict }}
{{- with (lookup "v1" "Secret" $.Release.Namespace (printf "%s-ca" $name)).data }}
  {{- $authority = buildCustomCert (get . "tls.crt") (get . "tls.key") }}
{{- else }}
  {{- $authority = genCA (printf "%s-ca" $name) $days }}
{{- end }}
{{- $existing := lookup "v1" "Secret" $.Release.Namespace $name }}
{{- $data := $existing.data | default dict }}
{{- $hasNames := eq (dig "metadata" "annotations" "webetcd/host-names" "" $existing) $hostNames }}
{{- if not (and $hasNames (eq (get $data "ca.crt") (b64enc $authority.Cert))) }}
  {{- $addresses := ternary (list "127.0.0.1") list (eq $port "client") }}
  {{- $issued := genSignedCert $name $addresses (splitList "," $hostNames | concat) $days $authority }}
  {{- $data = dict "tls.crt" (b64enc $issued.Cert) "tls.key" (b64enc $issued.Key) "ca.crt" (b64enc $authority.Cert) }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "webetcd.metadata" (list $ (printf "-%s-ca" $port)) | nindent 2 }}
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc $authority.Cert }}
  tls.key: {{ b64enc $authority.Key }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "webetcd.metadata" (list $ (printf "-%s" $port)) | nindent 2 }}
  annotations:
    webetcd/host-names: {{ quote $hostNames }}
type: kubernetes.io/tls
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
