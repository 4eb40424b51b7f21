# What differs from validator to validator. The genesis is public and the same for all; it can be put into the cluster
# from its file:  kubectl -n zef create configmap zef-genesis --from-file=genesis.json
apiVersion: v1
kind: ConfigMap
metadata:
  name: zef
  namespace: zef
  labels:
    app.kubernetes.io/part-of: zef
data:
  store: s3://example-bucket/validator-0?endpoint=https://s3.example.org
  # What `zef store init` or `zef store id` printed. Servers refuse a store without this id; empty: they accept any.
  store-id: ""
  # Log writes a second and worker: what the store bills for, against latency. 0: no limit.
  flushes-per-second: "40"
  workers-min: "1"
  workers-max: "16"
