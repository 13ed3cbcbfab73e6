{{- /*
While restore.from is set, no member runs, and one Job for each member fills its volume. A Job refuses a volume that has data. An init
container would instead restore the old backup again whenever a volume is lost.
*/}}
{{- if .Values.restore.from }}
{{- $name := include "webetcd.name" . }}
{{- $labels := printf "app.kubernetes.io/name: webetcd-restore\napp.kubernetes.io/instance: %q" $name }}
{{- $cluster := list }}
{{- range until (int .Values.size) }}
  {{- $pod := printf "%s-%d" $name . }}
  {{- $cluster = append $cluster (printf "%s=%s" $pod (include "webetcd.peerUrl" (list $ $pod))) }}
{{- end }}
{{- range until (int .Values.size) }}
{{- $pod := printf "%s-%d" $name . }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $pod }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "webetcd.selector" $ | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec: {{- include "webetcd.claim" $ | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "webetcd.metadata" (list $ (printf "-restore-%d" .)) | nindent 2 }}
spec:
  backoffLimit: 2
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "webetcd.podSettings" $ | nindent 6 }}
      affinity: {{- include "webetcd.affinity" (list $ $labels) | nindent 8 }}
      containers:
        - name: restore
          {{- include "webetcd.containerSettings" $ | nindent 10 }}
          args:
            - snapshot
            - restore
            - {{ $.Values.restore.from | replace "$" "$$" | quote }}
            - --data-dir=/home/app/webetcd
            - --name={{ $pod }}
            - --initial-cluster={{ join "," $cluster }}
            - --initial-cluster-token={{ include "webetcd.domain" $ }}
            - --initial-advertise-peer-urls={{ include "webetcd.peerUrl" (list $ $pod) }}
            {{- with $.Values.restore.at }}
            - {{ printf "--at=%s" (ternary . (toJson .) (kindIs "string" .)) | quote }}
            {{- end }}
            {{- with $.Values.restore.chain }}
            - {{ printf "--chain=%s" . | quote }}
            {{- end }}
            {{- if $.Values.auth.enabled }}
            - --root-password-file=/etc/webetcd/root/password
            {{- end }}
            {{- if $.Values.backup.keySecret }}
            - --key-file=/etc/webetcd/backup/key
            {{- end }}
            {{- with $.Values.backup.s3.endpoint }}
            - {{ printf "--s3-endpoint=%s" . | quote }}
            {{- end }}
            {{- with $.Values.backup.s3.region }}
            - {{ printf "--s3-region=%s" . | quote }}
            {{- end }}
          {{- with $.Values.extraEnv }}
          env: {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            {{- include "webetcd.commonMounts" $ | nindent 12 }}
            {{- if $.Values.auth.enabled }}
            - {name: root-password, mountPath: /etc/webetcd/root, readOnly: true}
            {{- end }}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-{{ $pod }}}
        {{- include "webetcd.commonVolumes" $ | nindent 8 }}
        {{- if $.Values.auth.enabled }}
        - name: root-password
          secret:
            secretName: {{ include "webetcd.authSecret" $ | quote }}
            defaultMode: 288
            items: [{key: {{ quote $.Values.auth.passwordKey }}, path: password}]
        {{- end }}
{{- end }}
{{- end }}
