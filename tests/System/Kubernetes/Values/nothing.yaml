size: 1
resources: {limits: {memory: 512Mi}}
auth: {enabled: false}
tls:
  client: {enabled: false}
  peer: {enabled: false}
disruptionBudget: {enabled: false}
networkPolicy: {enabled: false}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
