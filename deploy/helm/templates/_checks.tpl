{{/* Rules about several values. values.schema.json has those about single ones. */}}
{{- define "webetcd.check" -}}
{{- $backup := .Values.backup -}}
{{- if and (or $backup.schedule $backup.continuous) (not (or $backup.s3.url $backup.existingClaim)) -}}
  {{- fail "Backups need a location: set backup.s3.url or backup.existingClaim." -}}
{{- end -}}
{{- with .Values.restore -}}
  {{- $isFolder := or (hasSuffix "/" .from) (has .from (list "/backups" (trimSuffix "/" $backup.s3.url))) -}}
  {{- if and .from $isFolder (not .at) (gt (int $.Values.size) 1) -}}
    {{- fail "restore.from is a folder, so members could get different backups. Name a file, or set restore.at." -}}
  {{- end -}}
  {{- if and (kindIs "string" .at) (not (regexMatch "^(latest|[0-9]+(@[0-9]+)?|[0-9]{4}-.+)?$" .at)) -}}
    {{- fail (cat
      "restore.at must be latest, a revision, or a time with its date, like \"2030-01-31 14:05 UTC\"."
      "A time that is relative to now would give each Job another moment.") -}}
  {{- end -}}
  {{- /* --set reads a name of digits as an exact integer. A file and --reuse-values read it as a float, which loses digits. */ -}}
  {{- if and (include "webetcd.isRestoring" $) (kindIs "float64" .chain) -}}
    {{- fail "restore.chain was read as a number. Put it in quotes in the file of values, or give it with --set-string." -}}
  {{- end -}}
{{- end -}}
{{- if and .Values.tls.client.requireCertificates (not .Values.tls.client.enabled) -}}
  {{- fail "tls.client.requireCertificates needs tls.client.enabled." -}}
{{- end -}}
{{- if and .Values.auth.enabled .Values.config.follow -}}
  {{- fail "A standby cluster gets its users from its source: set auth.enabled=false together with config.follow." -}}
{{- end -}}
{{- if and (include "webetcd.sets" (list . "follow-cert-file")) .Values.tls.client.enabled .Values.tls.peer.enabled -}}
  {{- if not (or .Values.tls.client.requireCertificates (include "webetcd.sets" (list . "allow-insecure-listen"))) -}}
    {{- fail (cat
      "With follow-cert-file, this cluster could serve its source's keys to clients without a certificate."
      "Set tls.client.requireCertificates=true. If the source has users, set config.allow-insecure-listen=false instead."
      "config.allow-insecure-listen=true accepts an open port.") -}}
  {{- end -}}
{{- end -}}
{{- if .Values.ingress.enabled -}}
  {{- if not .Values.ingress.host -}}
    {{- fail "ingress.enabled needs ingress.host." -}}
  {{- end -}}
  {{- if not .Values.auth.enabled -}}
    {{- fail "ingress.enabled needs auth.enabled: the Ingress would open all keys to everyone who reaches it." -}}
  {{- end -}}
  {{- if and .Values.tls.client.requireCertificates (not .Values.ingress.annotations) -}}
    {{- fail "With tls.client.requireCertificates, ingress.annotations must give the controller a certificate (nginx: proxy-ssl-secret)." -}}
  {{- end -}}
  {{- if not (or .Values.tls.client.enabled .Values.ingress.trustedProxies) -}}
    {{- fail "Without tls.client.enabled, set ingress.trustedProxies to the network of the Ingress controller, or pages are refused." -}}
  {{- end -}}
{{- end -}}
{{- $flags := keys .Values.config -}}
{{- range .Values.extraEnv -}}
  {{- if hasPrefix "ETCD_" (toString .name) }}{{ $flags = append $flags (trimPrefix "ETCD_" .name | lower | replace "_" "-") }}{{ end -}}
{{- end -}}
{{- range list "name" "data-dir" "join" "cluster-size" "initial-cluster" "initial-cluster-token" "config-file" -}}
  {{- if has . $flags }}{{ fail (printf "config.%s and its variable cannot be set: the members depend on the chart's own value." .) }}{{ end -}}
{{- end -}}
{{- if has "force-new-cluster" $flags -}}
  {{- fail "force-new-cluster would make a cluster of each member. docs/kubernetes.md says how to recover." -}}
{{- end -}}
{{- if and (has "initial-cluster-state" $flags) (include "webetcd.isRestored" .) -}}
  {{- fail "Remove config.initial-cluster-state and its variable: the chart's own value keeps a restored release from bootstrapping an empty cluster." -}}
{{- end -}}
{{- if and .Values.service.nodePort (eq .Values.service.type "ClusterIP") -}}
  {{- fail "service.nodePort needs service.type NodePort or LoadBalancer." -}}
{{- end -}}
{{- end }}
