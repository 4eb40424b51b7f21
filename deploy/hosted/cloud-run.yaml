# One validator as a Cloud Run service that scales to zero; see docs/operate/deploy.md#hosted-platforms.
# It matches the schema of Google's API, but has not run on Cloud Run.
# Replace PROJECT, REGION, BUCKET and STORE_ID_HEX.
# On another Knative installation, point secretKeyRef at Kubernetes Secrets, name that cluster's buckets and service account,
# and add the annotation `autoscaling.knative.dev/scale-down-delay: 150s`, so that the validator can come to rest.
apiVersion: serving.knative.dev/v1
kind: Service
metadata:
  name: zef
  annotations:
    run.googleapis.com/ingress: all
    # Public without a binding for allUsers, which new organisations forbid.
    run.googleapis.com/invoker-iam-disabled: "true"
spec:
  template:
    metadata:
      annotations:
        autoscaling.knative.dev/minScale: "0"
        # A second instance is safe, but the two would take the shards from each other.
        autoscaling.knative.dev/maxScale: "1"
        # The validator delivers effects, saves and comes to rest between requests. This selects instance-based billing.
        run.googleapis.com/cpu-throttling: "false"
        run.googleapis.com/execution-environment: gen2
    spec:
      serviceAccountName: zef@PROJECT.iam.gserviceaccount.com
      containerConcurrency: 1000
      timeoutSeconds: 300
      containers:
        - image: REGION-docker.pkg.dev/PROJECT/zef/zef:0.6.0
          command: [with-files]
          args:
            - /var/lib/zef/genesis.json=GENESIS
            - /var/lib/zef/network.json=NETWORK
            - /var/lib/zef/validator.key=VALIDATOR_KEY
            - /var/lib/zef/passphrase=PASSPHRASE
            - --
            - zef
            - validator
            - --genesis=/var/lib/zef/genesis.json
            - --network=/var/lib/zef/network.json
            - --key=/var/lib/zef/validator.key
            - --passphrase-file=/var/lib/zef/passphrase
            - --listen=off
            - --metrics=off
            # Each stream occupies one of the instance's concurrent requests. Half remain for payments.
            - --max-event-streams=500
            - --log-format=json
          env:
            - {name: ZEF_STORE, value: "gcs://BUCKET/validator?auth=identity"}
            - {name: ZEF_STORE_ID, value: STORE_ID_HEX}
            # The external anchor, in which the store is enrolled.
            - {name: ZEF_ANCHOR, value: "gcs://BUCKET-anchor/validator?auth=identity"}
            # "true" for a key that is not in the genesis.
            - {name: ZEF_NEWCOMER, value: "false"}
            - name: GENESIS
              valueFrom:
                secretKeyRef: {name: zef-genesis, key: latest}
            - name: NETWORK
              valueFrom:
                secretKeyRef: {name: zef-network, key: latest}
            - name: VALIDATOR_KEY
              valueFrom:
                secretKeyRef: {name: zef-key, key: latest}
            - name: PASSPHRASE
              valueFrom:
                secretKeyRef: {name: zef-passphrase, key: latest}
          ports:
            # Cloud Run passes it as PORT.
            - {name: http1, containerPort: 8080}
          resources:
            limits: {cpu: "1", memory: 1Gi}
          # Neither probe wakes the validator.
          startupProbe:
            httpGet: {path: /readyz, port: 8080}
            periodSeconds: 1
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /healthz, port: 8080}
            periodSeconds: 30
            timeoutSeconds: 10
            failureThreshold: 3
  traffic:
    - {latestRevision: true, percent: 100}
