{{/* Rules about several values. values.schema.json has those about single ones. */}}
{{- define "webetcd.check" -}}
{{- $backup := .Values.backup -}}
{{- if and (or $backup.schedule $backup.continuous) (not (or $backup.s3.url $backup.existingClaim)) -}}
  {{- fail "Backups need a place: set backup.s3.url or backup.existingClaim." -}}
{{- end -}}
{{- if and .Values.tls.client.requireCertificates (not .Values.tls.client.enabled) -}}
  {{- fail "tls.client.requireCertificates needs tls.client.enabled." -}}
{{- end -}}
{{- if and .Values.auth.enabled .Values.config.follow -}}
  {{- fail "A copy gets its users from the followed cluster: set auth.enabled=false together with config.follow." -}}
{{- end -}}
{{- if .Values.ingress.enabled -}}
  {{- if not .Values.ingress.host -}}
    {{- fail "ingress.enabled needs ingress.host." -}}
  {{- end -}}
  {{- if not .Values.auth.enabled -}}
    {{- fail "ingress.enabled needs auth.enabled: the Ingress would open all keys to everyone who reaches it." -}}
  {{- end -}}
  {{- if not (or .Values.tls.client.enabled .Values.ingress.trustedProxies) -}}
    {{- fail "Without tls.client.enabled, set ingress.trustedProxies to the network of the Ingress controller, or pages are refused." -}}
  {{- end -}}
{{- end -}}
{{- range list "name" "data-dir" "join" "cluster-size" "initial-cluster" "initial-cluster-token" "config-file" -}}
  {{- if hasKey $.Values.config . }}{{ fail (printf "config.%s cannot be set: the members depend on the chart's own value." .) }}{{ end -}}
{{- end -}}
{{- if hasKey .Values.config "force-new-cluster" -}}
  {{- fail "config.force-new-cluster would make a cluster of each member. docs/kubernetes.md says how to recover." -}}
{{- end -}}
{{- /* Members that restart one by one with another scheme cannot reach the rest. */ -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "webetcd.name" .) -}}
{{- $scheme := include "webetcd.peerScheme" . -}}
{{- if ne (dig "metadata" "annotations" "webetcd/peer-scheme" $scheme $live) $scheme -}}
  {{- fail "tls.peer.enabled cannot be changed in a running cluster. Move to a new release with config.follow or restore.from." -}}
{{- end -}}
{{- end }}
