size: 5
image: {repository: registry.example/webetcd, tag: "1.10"}
imagePullSecrets: [{name: registry}]
storage: {size: 20Gi, className: fast}
auth: {existingSecret: logins, passwordKey: etcd.root}
tls:
  client: {extraNames: [etcd.example.org], requireCertificates: true}
  certManager: {enabled: true}
backup:
  schedule: "03:00"
  continuous: true
  keySecret: backup-key
  s3: {url: "s3://bucket/folder", endpoint: "https://minio.example:9000", region: eu-central-1, existingSecret: bucket}
networkPolicy:
  clients: [{namespaceSelector: {matchLabels: {team: shop}}}]
service: {type: LoadBalancer, nodePort: 32379, annotations: {example.org/internal: "true"}}
ingress:
  enabled: true
  host: etcd.example.org
  className: nginx
  tlsSecret: public
  trustedProxies: [10.244.0.0/16]
  annotations: {nginx.ingress.kubernetes.io/proxy-ssl-secret: shop/controller}
monitoring: {enabled: true, labels: {release: prometheus}}
config:
  quota-backend-bytes: 8589934592
  ui-mask-prefix: [/secrets/, /$(ETCD_NAME)/]
  slow-disk-handover: false
  history-size: 0
extraEnv: [{name: TZ, value: UTC}]
extraVolumes: [{name: audit, emptyDir: {}}]
extraVolumeMounts: [{name: audit, mountPath: /audit}]
sidecars:
  - {name: shipper, image: shipper, securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}
serviceAccountName: store
commonLabels: {owner: platform, app.kubernetes.io/name: other}
openShift: true
podLabels: {team: shop}
podAnnotations: {example.org/note: "a: b"}
nodeSelector: {disk: ssd}
tolerations: [{key: storage, operator: Exists}]
topologySpreadConstraints: [{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}]
priorityClassName: system-cluster-critical
