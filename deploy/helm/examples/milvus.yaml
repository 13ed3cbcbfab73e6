# Values for the chart of Milvus (milvus/milvus, standalone), in the namespace of a cluster that was installed with:
#   helm install webetcd deploy/helm --set tls.client.enabled=false --set config.quota-backend-bytes=4294967296 --set storage.size=16Gi
# Milvus signs in as root here. In its cluster mode, give each component the same extraEnv.
etcd:
  enabled: false
externalEtcd:
  enabled: true
  endpoints: ["webetcd:2379"]
cluster:
  enabled: false
standalone:
  extraEnv:
    - {name: ETCD_AUTH_ENABLED, value: "true"}
    - {name: ETCD_AUTH_USERNAME, value: root}
    - name: ETCD_AUTH_PASSWORD
      valueFrom: {secretKeyRef: {name: webetcd-root, key: password}}
