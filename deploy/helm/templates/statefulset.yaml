{{- include "webetcd.check" . -}}
{{- $selector := include "webetcd.selector" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "webetcd.metadata" (list . "") | nindent 2 }}
  annotations:
    webetcd/peer-scheme: {{ include "webetcd.peerScheme" . }}
spec:
  serviceName: {{ include "webetcd.name" . }}-members
  replicas: {{ include "webetcd.pods" . }}
  # A cluster is founded when all its members answer, and none is ready before.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (fromYaml $selector) .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "webetcd.podSettings" . | nindent 6 }}
      terminationGracePeriodSeconds: 60
      affinity: {{- include "webetcd.affinity" (list . $selector) | nindent 8 }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ merge (deepCopy .) (dict "labelSelector" (dict "matchLabels" (fromYaml $selector))) | toJson }}
        {{- end }}
      {{- end }}
      containers:
        - name: webetcd
          {{- include "webetcd.containerSettings" . | nindent 10 }}
          env:
            {{- include "webetcd.env" . | nindent 12 }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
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
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            {{- include "webetcd.commonMounts" . | nindent 12 }}
            {{- range list "client" "peer" }}
            {{- if (get $.Values.tls .).enabled }}
            - {name: {{ . }}-certificate, mountPath: /etc/webetcd/{{ . }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- if .Values.auth.enabled }}
            - {name: root-password, mountPath: /etc/webetcd/root, readOnly: true}
            {{- end }}
      # The mode 288 is 0440: only the user and the group of the pod read the files.
      volumes:
        {{- include "webetcd.commonVolumes" . | nindent 8 }}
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
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec: {{- include "webetcd.claim" . | nindent 8 }}
