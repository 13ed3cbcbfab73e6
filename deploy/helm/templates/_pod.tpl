{{/* The flags of a member as a YAML map, from the name of the flag to its value. */}}
{{- define "webetcd.flags" -}}
{{- $clientScheme := include "webetcd.clientScheme" . -}}
{{- $peers := list -}}
{{- /* Also the spare pods of a cluster that shrinks: they may have the data that an empty pod must not ignore. */ -}}
{{- range until (include "webetcd.pods" . | int) -}}
  {{- $peers = append $peers (include "webetcd.peerUrl" (list $ (printf "%s-%d" (include "webetcd.name" $) .))) -}}
{{- end -}}
data-dir: /home/app/webetcd
join: {{ join "," $peers | quote }}
cluster-size: {{ int .Values.size | quote }}
initial-cluster-token: {{ include "webetcd.domain" . | quote }}
listen-client-urls: {{ $clientScheme }}://0.0.0.0:2379
advertise-client-urls: {{ $clientScheme }}://$(ETCD_NAME).{{ include "webetcd.domain" . }}:2379
listen-peer-urls: {{ include "webetcd.peerScheme" . }}://0.0.0.0:2380
initial-advertise-peer-urls: {{ include "webetcd.peerUrl" (list . "$(ETCD_NAME)") }}
listen-metrics-urls: http://0.0.0.0:2381
{{- $isOpen := not (or .Values.auth.enabled .Values.tls.client.requireCertificates) }}
{{- /* A standby with a certificate for its source must not serve the same keys to everyone by default. */}}
{{- $mustChoose := or (include "webetcd.sets" (list . "follow-cert-file")) (include "webetcd.sets" (list . "allow-insecure-listen")) }}
{{- if or (not (and .Values.tls.client.enabled .Values.tls.peer.enabled)) (and $isOpen (not $mustChoose)) }}
allow-insecure-listen: "true"
{{- end }}
{{- if .Values.tls.client.enabled }}
cert-file: /etc/webetcd/client/tls.crt
key-file: /etc/webetcd/client/tls.key
{{- if .Values.tls.client.requireCertificates }}
trusted-ca-file: /etc/webetcd/client/ca.crt
client-cert-auth: "true"
{{- end }}
{{- end }}
{{- if .Values.tls.peer.enabled }}
peer-cert-file: /etc/webetcd/peer/tls.crt
peer-key-file: /etc/webetcd/peer/tls.key
peer-trusted-ca-file: /etc/webetcd/peer/ca.crt
peer-client-cert-auth: "true"
{{- if not .Values.tls.peer.existingSecret }}
{{- /* The chart's authority signs only for members. Comparing addresses too would depend on reverse DNS, which lags behind new pods. */}}
peer-skip-client-san-verification: "true"
{{- end }}
{{- end }}
{{- if .Values.auth.enabled }}
root-password-file: /etc/webetcd/root/password
{{- end }}
{{- with .Values.backup }}
{{- if or .schedule .continuous }}
backup-schedule: {{ .schedule | quote }}
backup-dir: {{ .s3.url | default "/backups" | quote }}
backup-keep: {{ int .keep | quote }}
backup-continuous: {{ ternary "true" "" .continuous | quote }}
backup-s3-endpoint: {{ .s3.endpoint | quote }}
backup-s3-region: {{ .s3.region | quote }}
backup-key-file: {{ ternary "" "/etc/webetcd/backup/key" (empty .keySecret) | quote }}
{{- end }}
{{- end }}
{{- if .Values.ingress.enabled }}
trusted-proxies: {{ join "," .Values.ingress.trustedProxies | quote }}
{{- end }}
{{- end }}

{{/* Not empty if "config" or "extraEnv" gives a flag a value, even false. Takes a list: the root context and the flag. */}}
{{- define "webetcd.sets" -}}
{{- $values := (first .).Values -}}
{{- $flag := last . -}}
{{- if not (has (get $values.config $flag | toJson) (list "null" "\"\"")) }}true{{ end -}}
{{- range $values.extraEnv -}}
  {{- if eq (toString .name) (printf "ETCD_%s" ($flag | upper | replace "-" "_")) }}true{{ end -}}
{{- end -}}
{{- end }}

{{/* The flags as variables, with those of the value "config" on top. */}}
{{- define "webetcd.env" -}}
{{- $flags := include "webetcd.flags" . | fromYaml -}}
{{- range $flag, $value := .Values.config -}}
  {{- if kindIs "slice" $value }}{{ $value = join "," $value }}{{ end -}}
  {{- if kindIs "invalid" $value }}{{ $value = "" }}{{ end -}}
  {{- /* toJson writes large numbers without an exponent. Kubernetes expands $(NAME), and reads $$ as one $. */ -}}
  {{- if not (kindIs "string" $value) }}{{ $value = toJson $value }}{{ end -}}
  {{- $_ := set $flags $flag (replace "$" "$$" $value) -}}
{{- end -}}
- name: ETCD_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
{{- range $flag, $value := $flags }}
{{- if $value }}
- {name: ETCD_{{ $flag | upper | replace "-" "_" }}, value: {{ quote $value }}}
{{- end }}
{{- end }}
{{- end }}

{{/* What the pods of members and of a restore have in common. */}}
{{- define "webetcd.podSettings" -}}
enableServiceLinks: false
automountServiceAccountToken: false
{{- $security := .Values.podSecurityContext | default dict }}
{{- if .Values.openShift }}{{ $security = omit $security "runAsUser" "runAsGroup" "fsGroup" }}{{ end }}
securityContext: {{- toYaml $security | nindent 2 }}
{{- range $field := list "serviceAccountName" "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "webetcd.containerSettings" -}}
image: {{ include "webetcd.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "webetcd.commonMounts" -}}
- {name: data, mountPath: /home/app}
- {name: scratch, mountPath: /tmp}
{{- if .Values.backup.existingClaim }}
- {name: backups, mountPath: /backups}
{{- end }}
{{- if .Values.backup.keySecret }}
- {name: backup-key, mountPath: /etc/webetcd/backup, readOnly: true}
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "webetcd.commonVolumes" -}}
- name: scratch
  emptyDir: {}
{{- with .Values.backup.existingClaim }}
- name: backups
  persistentVolumeClaim: {claimName: {{ quote . }}}
{{- end }}
{{- with .Values.backup.keySecret }}
- name: backup-key
  secret: {secretName: {{ quote . }}, defaultMode: 288}
{{- end }}
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "webetcd.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.storage.className }}
storageClassName: {{ quote . }}
{{- end }}
resources: {requests: {storage: {{ quote .Values.storage.size }}}}
{{- end }}

{{/* Spreads the pods with these labels over machines, and then over zones. Takes a list: the root context and the labels as YAML. */}}
{{- define "webetcd.affinity" -}}
{{- with (first .).Values.affinity -}}
{{ toYaml . }}
{{- else -}}
podAntiAffinity:
  preferredDuringSchedulingIgnoredDuringExecution:
    {{- range $key, $weight := dict "kubernetes.io/hostname" 100 "topology.kubernetes.io/zone" 50 }}
    - weight: {{ $weight }}
      podAffinityTerm:
        topologyKey: {{ $key }}
        labelSelector:
          matchLabels: {{- last $ | nindent 12 }}
    {{- end }}
{{- end }}
{{- end }}
