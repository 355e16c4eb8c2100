apiVersion: v2
name: balsa
description: A strongly consistent Redis, with a Raft log under every write
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.27.0-0"
