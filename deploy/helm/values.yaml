# Number of members: 3 survive the loss of one, 5 of two. Change it with helm upgrade, not with kubectl scale.
size: 3
# Keeps this many pods while the size is lowered. Only for tools that render without asking the cluster, such as Argo CD.
minPods: 0

image:
  # Build the image as docs/install.md says, and push it to a registry that the cluster reaches.
  repository: webetcd
  # Default: the chart's appVersion.
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# A member sizes its queues and buffers by the memory limit, which must be at least 256Mi. Kubernetes also takes it as the request.
resources:
  requests: {cpu: 250m}
  limits: {memory: 1Gi}

# The volume of each member. It stays after helm uninstall. docs/kubernetes.md says how to enlarge it.
storage:
  size: 8Gi
  className: ""

auth:
  # Authentication is on before the first request is served. To turn it off, set false, and then run etcdctl auth disable.
  # With false, and without tls.client.requireCertificates, everyone who reaches the client port can read and write all keys.
  enabled: true
  # Secret with root's first password. Default: the chart makes one with a random password.
  existingSecret: ""
  passwordKey: password

# Each port gets its certificate from existingSecret (tls.crt, tls.key, ca.crt), else from cert-manager, else from Helm, for ten years.
tls:
  client:
    enabled: true
    # Its names: the Service, localhost and *.NAME-members.NAMESPACE.svc.cluster.local
    existingSecret: ""
    # More host names for a certificate that the chart makes.
    extraNames: []
    # Closes the port to all without a certificate of its authority, browsers included. The chart's authority is the Secret NAME-client-ca.
    requireCertificates: false
  peer:
    enabled: true
    # For servers and clients, with the name *.NAME-members.NAMESPACE.svc.cluster.local, from an authority that signs nothing else.
    existingSecret: ""
  certManager:
    enabled: false
    # Issuer for the client port, such as {kind: ClusterIssuer, name: internal}. Default: an authority of this release.
    clientIssuerRef: {}

backup:
  # An interval like 6h, or a time of day in UTC like "03:00". Each member takes its own backups.
  schedule: ""
  keep: 7
  # Also saves every change within seconds. Without a schedule, full backups are daily.
  continuous: false
  s3:
    # s3://bucket/folder
    url: ""
    endpoint: ""
    region: ""
    # Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
    existingSecret: ""
  # Instead of a bucket: a claim that all pods can mount (ReadWriteMany). It is mounted at /backups.
  existingClaim: ""
  # Secret whose entry "key" encrypts the backups. Keep a copy outside of the cluster.
  keySecret: ""

restore:
  # A backup that fills the volumes of a new release: s3://bucket/folder/FILE or /backups/FILE. It uses the settings of "backup".
  from: ""
  # With the folder of a continuous backup: a revision, a past time like "2030-01-31 14:05 UTC",
  # or "latest" if the old cluster takes no more writes.
  at: ""
  # If several clusters have saved that moment: the chain that "webetcd doctor" or "webetcd snapshot list" shows, in quotes.
  chain: ""
  # Set it when the Jobs are complete: it starts the members. Leave "from" as it is.
  done: false

# A pod serves for this long before it stops, while Kubernetes (1.30 or later) takes it out of the Service. 0 turns that off.
# The sidecar of a service mesh must outlive this time and the stop. The maximum is 30.
stopDelaySeconds: 3

disruptionBudget:
  enabled: true

networkPolicy:
  # Only members reach the peer port.
  enabled: true
  # Pods that reach the client port, as "from" of a NetworkPolicy. Include the Ingress controller. Default: all.
  clients: []

service:
  type: ClusterIP
  # A fixed port on the machines, with the type NodePort or LoadBalancer. Default: Kubernetes chooses one.
  nodePort: 0
  annotations: {}

# Serves the dashboard and the REST API, always with TLS.
ingress:
  enabled: false
  host: ""
  className: ""
  # Default: the certificate of the controller.
  tlsSecret: ""
  # Those for ingress-nginx are set. Other controllers need theirs for sticky sessions, and for HTTPS to the pods.
  annotations: {}
  # Networks of the controller's pods, such as 10.244.0.0/16. Their X-Forwarded headers are believed.
  trustedProxies: []

# A ServiceMonitor, and a PrometheusRule with the alerts of alerts.yaml. Needs the Prometheus Operator.
monitoring:
  enabled: false
  # Labels by which Prometheus selects both, such as {release: kube-prometheus-stack}.
  labels: {}
  interval: 30s
  alerts: true
  maxBackupAgeHours: 26

# More flags of docs/reference/flags.md, without the dashes in front, such as {quota-backend-bytes: 4294967296, audit-log: "-"}.
# {cluster-name: production, cluster-color: red} marks the dashboard and the notifications of this cluster.
config: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
# More containers in the pod of each member. One that is not ready takes its member out of the Service.
sidecars: []

fullnameOverride: ""
clusterDomain: cluster.local
# An existing account for the members and the Jobs of a restore. The pods get no token for the API of Kubernetes.
serviceAccountName: ""
# Labels for the chart's objects and pods. The claims that the StatefulSet makes do not get them.
commonLabels: {}
podLabels: {}
podAnnotations: {}
# Leaves out runAsUser, runAsGroup and fsGroup, which OpenShift chooses itself.
openShift: false
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
# Default: members prefer different machines and zones.
affinity: {}
# The chart adds the labelSelector.
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
