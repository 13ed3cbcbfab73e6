apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: webetcd
spec:
  template:
    spec:
      containers:
        - name: webetcd
          env:
            # First again, since what names it must come behind it.
            - name: ETCD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: ETCD_LISTEN_CLIENT_URLS, value: "https://0.0.0.0:2379"}
            - {name: ETCD_ADVERTISE_CLIENT_URLS, value: "https://$(ETCD_NAME).webetcd-members:2379"}
            - {name: ETCD_LISTEN_PEER_URLS, value: "https://0.0.0.0:2380"}
            - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "https://$(ETCD_NAME).webetcd-members:2380"}
            - name: ETCD_INITIAL_CLUSTER
              value: "webetcd-0=https://webetcd-0.webetcd-members:2380,webetcd-1=https://webetcd-1.webetcd-members:2380,webetcd-2=https://webetcd-2.webetcd-members:2380"
            # Only the port of health and metrics has no TLS. With "false", each start warns of it.
            - {name: ETCD_ALLOW_INSECURE_LISTEN, value: "true"}
            - {name: ETCD_CERT_FILE, value: /etc/webetcd/client/tls.crt}
            - {name: ETCD_KEY_FILE, value: /etc/webetcd/client/tls.key}
            - {name: ETCD_TRUSTED_CA_FILE, value: /etc/webetcd/client/ca.crt}
            - {name: ETCD_CLIENT_CERT_AUTH, value: "true"}
            - {name: ETCD_PEER_CERT_FILE, value: /etc/webetcd/peer/tls.crt}
            - {name: ETCD_PEER_KEY_FILE, value: /etc/webetcd/peer/tls.key}
            - {name: ETCD_PEER_TRUSTED_CA_FILE, value: /etc/webetcd/peer/ca.crt}
            - {name: ETCD_PEER_CLIENT_CERT_AUTH, value: "true"}
          volumeMounts:
            - {name: client-certificate, mountPath: /etc/webetcd/client, readOnly: true}
            - {name: peer-certificate, mountPath: /etc/webetcd/peer, readOnly: true}
      volumes:
        - name: client-certificate
          secret: {secretName: webetcd-client, defaultMode: 0440}
        - name: peer-certificate
          secret: {secretName: webetcd-peer, defaultMode: 0440}
