apiVersion: v2
name: zef
description: One Zefchain validator, with its state in an object store
type: application
version: 0.6.0
appVersion: "0.6.0"
# For the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
