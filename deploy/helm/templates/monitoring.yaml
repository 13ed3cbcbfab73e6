{{- if .Values.monitoring.enabled }}
# Only the Service of the members has the port "metrics", and it also lists pods that are not ready.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "webetcd.metadata" (list . "" .Values.monitoring.labels) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "webetcd.selector" . | nindent 6 }}
  endpoints:
    - {port: metrics, interval: {{ quote .Values.monitoring.interval }}}
{{- if .Values.monitoring.alerts }}
{{- $members := printf "namespace=%q, job=\"%s-members\"" .Release.Namespace (include "webetcd.name" .) }}
{{- $rules := .Files.Get "alerts.yaml" | replace "MEMBERS" $members | replace "SIZE" (toString (int .Values.size)) }}
{{- $rules = replace "BACKUP_AGE" (toString (mul .Values.monitoring.maxBackupAgeHours 3600)) $rules | fromYaml }}
{{- $backups := ternary list $rules.backups (not (or .Values.backup.schedule .Values.backup.continuous)) }}
{{- $continuous := ternary $rules.continuousBackup list .Values.backup.continuous }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "webetcd.metadata" (list . "" .Values.monitoring.labels) | nindent 2 }}
spec:
  groups:
    - name: {{ include "webetcd.name" . | quote }}
      rules: {{- concat $rules.cluster $backups $continuous | toYaml | nindent 8 }}
{{- end }}
{{- end }}
