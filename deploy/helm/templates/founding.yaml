{{- /*
Says whether empty pods may found a cluster. They may not if the data is in a backup, or may be on a volume without a pod.

This object also remembers a restore for tools that render without the cluster, after restore.from is cleared. Their rendering then permits
founding again, but cannot replace the immutable object. Argo CD and Flux leave that object alone because of the annotations. kubectl reports
an error, and so prunes nothing, which saves the restored claims.
*/}}
{{- $isRestored := include "webetcd.isRestored" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "webetcd.metadata" (list . "-founding") | nindent 2 }}
  {{- if not $isRestored }}
  annotations:
    argocd.argoproj.io/hook: Skip
    kustomize.toolkit.fluxcd.io/ssa: IfNotPresent
  {{- end }}
{{- if $isRestored }}
immutable: true
{{- end }}
data:
  ETCD_INITIAL_CLUSTER_STATE: {{ if or $isRestored (include "webetcd.spareClaims" .) }}existing{{ else }}new{{ end }}
