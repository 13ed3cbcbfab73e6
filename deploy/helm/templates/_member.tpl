{{/* The pod of a member. */}}
{{- define "webetcd.member" -}}
{{- $selector := include "webetcd.selector" . -}}
metadata:
  labels: {{- include "webetcd.podLabels" (list . $selector .Values.podLabels) | nindent 4 }}
  {{- with .Values.podAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "webetcd.podSettings" . | nindent 2 }}
  terminationGracePeriodSeconds: 60
  affinity: {{- include "webetcd.affinity" (list . $selector) | nindent 4 }}
  {{- with .Values.topologySpreadConstraints }}
  topologySpreadConstraints:
    {{- range . }}
    - {{ merge (deepCopy .) (dict "labelSelector" (dict "matchLabels" (fromYaml $selector))) | toJson }}
    {{- end }}
  {{- end }}
  containers:
    - name: webetcd
      {{- include "webetcd.containerSettings" . | nindent 6 }}
      envFrom:
        # Optional, since Argo CD creates it only for a restore.
        - configMapRef: {name: {{ include "webetcd.name" . }}-founding, optional: true}
        {{- with .Values.backup.s3.existingSecret }}
        - secretRef: {name: {{ quote . }}}
        {{- end }}
      env:
        {{- include "webetcd.env" . | nindent 8 }}
        - {name: WEBETCD_ADVICE, value: {{ include "webetcd.advice" . | quote }}}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - {name: client, containerPort: 2379}
        - {name: peer, containerPort: 2380}
        - {name: metrics, containerPort: 2381}
      # Reading a large log, or receiving a large store, can take many minutes.
      startupProbe:
        httpGet: {path: /livez, port: metrics}
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 900
      livenessProbe:
        httpGet: {path: /livez, port: metrics}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 18
      # The CORRUPT alarm is raised on all members at once. They stay in the Service, since the dashboard explains the alarm.
      readinessProbe:
        httpGet: {path: "/readyz?exclude=data_corruption", port: metrics}
        periodSeconds: 5
        timeoutSeconds: 5
      {{- /* With --reuse-values, a release of an earlier chart lacks the value. */}}
      {{- $stopDelay := ternary .Values.stopDelaySeconds 3 (hasKey .Values "stopDelaySeconds") | int }}
      {{- if and $stopDelay (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
      # The member serves on until all machines have taken it out of the Service. Earlier versions can wait only with a shell.
      lifecycle:
        preStop:
          sleep:
            seconds: {{ $stopDelay }}
      {{- end }}
      volumeMounts:
        {{- include "webetcd.commonMounts" . | nindent 8 }}
        {{- range list "client" "peer" }}
        {{- if (get $.Values.tls .).enabled }}
        - {name: {{ . }}-certificate, mountPath: /etc/webetcd/{{ . }}, readOnly: true}
        {{- end }}
        {{- end }}
        {{- if .Values.auth.enabled }}
        - {name: root-password, mountPath: /etc/webetcd/root, readOnly: true}
        {{- end }}
    {{- with .Values.sidecars }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  # The mode 288 is 0440: only the user and the group of the pod read the files.
  volumes:
    {{- include "webetcd.commonVolumes" . | nindent 4 }}
    {{- range list "client" "peer" }}
    {{- if (get $.Values.tls .).enabled }}
    - name: {{ . }}-certificate
      secret: {secretName: {{ include "webetcd.tlsSecret" (list $ .) | quote }}, defaultMode: 288}
    {{- end }}
    {{- end }}
    {{- if .Values.auth.enabled }}
    - name: root-password
      secret:
        secretName: {{ include "webetcd.authSecret" . | quote }}
        defaultMode: 288
        items: [{key: {{ quote .Values.auth.passwordKey }}, path: password}]
    {{- end }}
{{- end }}

{{- define "webetcd.podHash" }}{{ include "webetcd.member" . | fromYaml | toJson | sha256sum }}{{ end }}

{{/* A member logs this text while it waits, and when it cannot start. Its own messages speak of flags and directories, and the image has no shell. */}}
{{- define "webetcd.advice" -}}
{{- $kubectl := include "webetcd.kubectl" . -}}
{{ cat
  (printf "If no pod is ready after a corrected helm upgrade, run '%s'." (include "webetcd.replaceAll" .))
  "Only if a message says to empty this member's data directory or to move its data away,"
  "and more than half of the members are ready without this one, delete its data with"
  (printf "'%s delete --wait=false pvc/data-$(ETCD_NAME) pod/$(ETCD_NAME)'." $kubectl)
  "docs/kubernetes.md says how to enlarge a volume, recover from a lost quorum, and restore a backup." }}
{{- end }}
