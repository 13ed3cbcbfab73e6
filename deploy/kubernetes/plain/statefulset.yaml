apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: webetcd
  labels: {app.kubernetes.io/name: webetcd}
spec:
  serviceName: webetcd-members
  replicas: 3
  # A single member never becomes ready, since it needs a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: webetcd}
  template:
    metadata:
      labels: {app.kubernetes.io/name: webetcd}
    spec:
      # Without the variables that Kubernetes sets for services, which no program here uses.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: webetcd}
      containers:
        - name: webetcd
          image: webetcd:latest
          imagePullPolicy: IfNotPresent
          env:
            - name: ETCD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: ETCD_DATA_DIR, value: /home/app/webetcd}
            - {name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379"}
            - {name: ETCD_ADVERTISE_CLIENT_URLS, value: "http://$(ETCD_NAME).webetcd-members:2379"}
            - {name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380"}
            - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "http://$(ETCD_NAME).webetcd-members:2380"}
            - name: ETCD_INITIAL_CLUSTER
              value: "webetcd-0=http://webetcd-0.webetcd-members:2380,webetcd-1=http://webetcd-1.webetcd-members:2380,webetcd-2=http://webetcd-2.webetcd-members:2380"
            # A port for health and metrics only.
            - {name: ETCD_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381"}
            # Anyone who reaches the pods can read and write all keys. deploy/kubernetes/tls protects the ports with certificates.
            - {name: ETCD_ALLOW_INSECURE_LISTEN, value: "true"}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # Reading a large log can take minutes.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # The CORRUPT alarm is raised on all members at once. They stay in the Service, since the dashboard explains the alarm.
          readinessProbe:
            httpGet: {path: "/readyz?exclude=data_corruption", port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          # The member serves on until all machines have taken it out of the Service. Remove this for Kubernetes before 1.30.
          lifecycle:
            preStop:
              sleep: {seconds: 3}
          resources:
            requests: {cpu: 250m, memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /home/app}
            - {name: scratch, mountPath: /tmp}
      volumes:
        - name: scratch
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 8Gi}}
