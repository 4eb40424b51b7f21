# Per-validator settings. The genesis and the addresses are public and shared by all validators. Load them from their files:
#   kubectl -n zef create configmap zef-genesis --from-file=genesis.json --from-file=network.json
apiVersion: v1
kind: ConfigMap
metadata:
  name: zef
  namespace: zef
  labels:
    app.kubernetes.io/part-of: zef
data:
  store: s3://example-bucket/validator-0?endpoint=https://s3.example.org
  # The id printed by `zef store init` or `zef store id`. Servers refuse any other store. Empty: no check.
  store-id: ""
  # URL of the external anchor in which the store is enrolled (docs/operate/rollback-protection.md). Empty: none.
  anchor: ""
  # "true" for a key that is not in the genesis: the validator joins later, or has replaced its key.
  newcomer: "false"
  # Maximum write-ahead log writes per second and worker. Lower values cut the store's bill and add latency. 0: no limit.
  flushes-per-second: "40"
  workers-min: "1"
  workers-max: "16"
