{{- /* Each port has an authority of its own, since any certificate that the peer port accepts can act as a member. */}}
{{- range $port := list "client" "peer" }}
{{- $tls := get $.Values.tls $port }}
{{- if and $tls.enabled (not $tls.existingSecret) $.Values.tls.certManager.enabled }}
{{- $name := include "webetcd.tlsSecret" (list $ $port) }}
{{- $issuer := ternary $.Values.tls.certManager.clientIssuerRef dict (eq $port "client") }}
{{- if not $issuer }}
{{- $issuer = dict "kind" "Issuer" "name" (printf "%s-ca" $name) }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {{- include "webetcd.metadata" (list $ (printf "-%s-self" $port)) | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "webetcd.metadata" (list $ (printf "-%s-ca" $port)) | nindent 2 }}
spec:
  isCA: true
  commonName: {{ $name }}-ca
  secretName: {{ $name }}-ca
  duration: 87600h
  # With a new key, members with a renewed certificate and those without would refuse each other.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {kind: Issuer, name: {{ $name }}-self}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {{- include "webetcd.metadata" (list $ (printf "-%s-ca" $port)) | nindent 2 }}
spec:
  ca: {secretName: {{ $name }}-ca}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "webetcd.metadata" (list $ (printf "-%s" $port)) | nindent 2 }}
spec:
  commonName: {{ $name }}
  secretName: {{ $name }}
  dnsNames: {{ include "webetcd.hostNames" (list $ $port) | splitList "," | toJson }}
  {{- if eq $port "client" }}
  ipAddresses: [127.0.0.1]
  usages: [digital signature, server auth]
  {{- else }}
  usages: [digital signature, server auth, client auth]
  {{- end }}
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {{ toJson $issuer }}
{{- end }}
{{- end }}
