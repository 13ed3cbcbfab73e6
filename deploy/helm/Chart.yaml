apiVersion: v2
name: webetcd
description: An etcd v3 cluster with a live dashboard, whose members join and come back by themselves.
type: application
# build/chart replaces both versions by that of the program.
version: 0.0.0
appVersion: latest
kubeVersion: ">=1.27.0-0"
keywords: [etcd, key-value, raft]
annotations:
  licenses: Apache-2.0
