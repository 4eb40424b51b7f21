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
  # Set this for every new validator: the URL that `zef validator init` or `zef store init` got as --anchor, such as
  # s3://example-anchor/validator-0?endpoint=https://s3.example.org. Never back up or restore that bucket.
  # Empty: a restored store goes undetected, and workers warn (docs/operate/kubernetes.md#add-an-anchor).
  anchor: ""
  # "true" for a key that is not in the genesis: the validator joins later, or has replaced its key.
  newcomer: "false"
  # Maximum write-ahead log writes per second and worker. Lower values cut the store's bill and add latency. 0: no limit.
  flushes-per-second: "40"
  workers-min: "1"
  workers-max: "16"
