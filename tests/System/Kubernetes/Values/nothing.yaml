size: 1
auth: {enabled: false}
tls:
  client: {enabled: false}
  peer: {enabled: false}
disruptionBudget: {enabled: false}
networkPolicy: {enabled: false}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
