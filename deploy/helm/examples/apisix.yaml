# Values for the chart of Apache APISIX (apisix/apisix), in the namespace of a cluster that was installed with:
#   helm install webetcd deploy/helm --set tls.client.enabled=false
# APISIX signs in as root here. Better: create a user with rights to /apisix on the page Access, and name its Secret.
etcd:
  enabled: false
externalEtcd:
  host: ["http://webetcd:2379"]
  user: root
  existingSecret: webetcd-root
  secretPasswordKey: password
