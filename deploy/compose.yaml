# Three members on one machine, to try a cluster. The first one's dashboard: http://localhost:2379
# Only this machine reaches the published ports, and only these containers the ports between members.
x-member: &member
  image: webetcd:latest
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: [CMD, /app/webetcd, health]
    interval: 10s
    timeout: 6s
    start_period: 60s

x-settings: &settings
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  # A member whose volume is deleted replaces itself.
  ETCD_JOIN: http://n1:2380,http://n2:2380,http://n3:2380
  ETCD_CLUSTER_SIZE: "3"
  ETCD_ALLOW_INSECURE_LISTEN: "true"

services:
  n1:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: n1
      ETCD_ADVERTISE_CLIENT_URLS: http://n1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://n1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["n1:/home/app"]
  n2:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: n2
      ETCD_ADVERTISE_CLIENT_URLS: http://n2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://n2:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["n2:/home/app"]
  n3:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: n3
      ETCD_ADVERTISE_CLIENT_URLS: http://n3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://n3:2380
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["n3:/home/app"]

volumes:
  n1:
  n2:
  n3:
