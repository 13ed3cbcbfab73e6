{{/* Short enough for the suffixes of pods, Secrets and the labels of a StatefulSet. */}}
{{- define "webetcd.name" -}}
{{- $name := ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) (contains .Chart.Name .Release.Name) | lower -}}
{{- $name = .Values.fullnameOverride | default $name | replace "." "-" -}}
{{- if not (regexMatch "^[a-z]" $name) }}{{ $name = printf "webetcd-%s" $name }}{{ end -}}
{{- if gt (len $name) 44 }}{{ $name = printf "%s-%s" (trunc 37 $name | trimSuffix "-") (sha256sum $name | trunc 6) }}{{ end -}}
{{- $name -}}
{{- end }}

{{/* Not the name "webetcd": the Services of deploy/kubernetes select every pod with it, and would send their clients to this cluster. */}}
{{- define "webetcd.selector" -}}
app.kubernetes.io/name: webetcd-member
app.kubernetes.io/instance: {{ include "webetcd.name" . | quote }}
{{- end }}

{{- define "webetcd.labels" -}}
{{ include "webetcd.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* Name, namespace and labels of an object. Takes a list: the root context, the suffix of the name, and optionally more labels. */}}
{{- define "webetcd.metadata" -}}
{{- $root := first . -}}
{{- $more := ternary (last .) dict (eq (len .) 3) | default dict -}}
name: {{ printf "%s%s" (include "webetcd.name" $root) (index . 1) | quote }}
namespace: {{ $root.Release.Namespace | quote }}
labels: {{- merge (include "webetcd.labels" $root | fromYaml) $more ($root.Values.commonLabels | default dict) | toYaml | nindent 2 }}
{{- end }}

{{/* Takes a list: the root context, the labels that must stay as YAML, and more labels. */}}
{{- define "webetcd.podLabels" -}}
{{ merge (fromYaml (index . 1)) (last . | default dict) ((first .).Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{- define "webetcd.kubectl" }}kubectl --namespace {{ .Release.Namespace }}{{ end }}

{{/* Kubernetes gives a new template to one pod, and waits until that is ready, which it cannot be without the others. */}}
{{- define "webetcd.replaceAll" -}}
{{ include "webetcd.kubectl" . }} delete pod --selector app.kubernetes.io/name=webetcd-member,app.kubernetes.io/instance={{ include "webetcd.name" . }}
{{- end }}

{{- define "webetcd.image" -}}
{{- $image := .Values.image -}}
{{ $image.repository }}:{{ $image.tag | default .Chart.AppVersion }}{{ with $image.digest }}@{{ . }}{{ end }}
{{- end }}

{{- define "webetcd.clientScheme" }}{{ ternary "https" "http" .Values.tls.client.enabled }}{{ end }}

{{- define "webetcd.peerScheme" }}{{ ternary "https" "http" .Values.tls.peer.enabled }}{{ end }}

{{/* The domain in which each pod has its name. */}}
{{- define "webetcd.domain" -}}
{{ include "webetcd.name" . }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* Takes a list: the root context and the name of a pod. */}}
{{- define "webetcd.peerUrl" -}}
{{ include "webetcd.peerScheme" (first .) }}://{{ last . }}.{{ include "webetcd.domain" (first .) }}:2380
{{- end }}

{{- define "webetcd.authSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-root" (include "webetcd.name" .)) }}
{{- end }}

{{/* Takes a list: the root context, and "client" or "peer". */}}
{{- define "webetcd.tlsSecret" -}}
{{ (get (first .).Values.tls (last .)).existingSecret | default (printf "%s-%s" (include "webetcd.name" (first .)) (last .)) }}
{{- end }}

{{/* The host names of a certificate, separated by commas. The wildcard also covers members that are added later. Arguments as above. */}}
{{- define "webetcd.hostNames" -}}
{{- $root := first . -}}
{{- $names := list (printf "*.%s" (include "webetcd.domain" $root)) -}}
{{- if eq (last .) "client" -}}
  {{- $name := include "webetcd.name" $root -}}
  {{- $service := printf "%s.%s" $name $root.Release.Namespace -}}
  {{- $names = concat $names (list $name $service (printf "%s.svc" $service) (printf "%s.svc.%s" $service $root.Values.clusterDomain)) -}}
  {{- $names = concat $names (list "localhost") $root.Values.tls.client.extraNames -}}
{{- end -}}
{{ uniq $names | join "," }}
{{- end }}
