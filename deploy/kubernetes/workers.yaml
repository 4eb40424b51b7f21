# Workers. Pod N runs worker wN. A restarted pod is a new worker that takes over its predecessor's shards. The only data
# on disk is the spool of service logs.
apiVersion: v1
kind: Service
metadata:
  name: zef-worker
  namespace: zef
  labels:
    app.kubernetes.io/name: zef-worker
    app.kubernetes.io/part-of: zef
spec:
  # Headless: balancers discover workers through the object store.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: zef-worker
  ports:
    - name: client
      port: 7001
      targetPort: client
    - name: internal
      port: 7002
      targetPort: internal
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zef-worker
  namespace: zef
  labels:
    app.kubernetes.io/name: zef-worker
    app.kubernetes.io/part-of: zef
spec:
  # No `replicas`: the controller sets the count, and reapplying this file must not change it.
  serviceName: zef-worker
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: zef-worker
  template:
    metadata:
      labels:
        app.kubernetes.io/name: zef-worker
        app.kubernetes.io/part-of: zef
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A draining worker waits for a successor if it is the only one, hands over its shards and seals its log.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: zef-worker
      containers:
        - name: worker
          image: zef
          command: ["zef", "worker"]
          args:
            - --name=w$(POD_INDEX)
            - --genesis=/etc/zef/genesis/genesis.json
            - --key=/secrets/key/validator.key
            - --passphrase-file=/secrets/key/passphrase
            - --tls=/secrets/tls
            # The worker advertises this address in the object store.
            - --listen=$(POD_IP):7001
            - --internal-listen=$(POD_IP):7002
            - --metrics=$(POD_IP):7009
            - --store=$(ZEF_STORE)
            - --wait-for-store
            - --successor-wait-s=60
            - --flushes-per-second=$(FLUSHES_PER_SECOND)
            - --log-format=json
            # After a crash, the pod's next container uploads the remaining service logs.
            - --log-spool=/var/lib/zef/logs
          env:
            # This label requires Kubernetes 1.28 or later.
            - name: POD_INDEX
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - name: ZEF_STORE
              valueFrom:
                configMapKeyRef: {name: zef, key: store}
            - name: ZEF_STORE_ID
              valueFrom:
                configMapKeyRef: {name: zef, key: store-id, optional: true}
            - name: ZEF_NEWCOMER
              valueFrom:
                configMapKeyRef: {name: zef, key: newcomer, optional: true}
            - name: ZEF_ANCHOR
              valueFrom:
                configMapKeyRef: {name: zef, key: anchor, optional: true}
            - name: FLUSHES_PER_SECOND
              valueFrom:
                configMapKeyRef: {name: zef, key: flushes-per-second}
          envFrom:
            - secretRef: {name: zef-store-credentials}
          ports:
            - {name: client, containerPort: 7001}
            - {name: internal, containerPort: 7002}
            - {name: metrics, containerPort: 7009}
          # Only /healthz may restart a container: it succeeds while the process waits for its store or signer.
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          resources:
            requests: {cpu: "2", memory: 4Gi}
            limits: {memory: 4Gi}
          volumeMounts:
            - {name: key, mountPath: /secrets/key, readOnly: true}
            - {name: tls, mountPath: /secrets/tls, readOnly: true}
            - {name: genesis, mountPath: /etc/zef/genesis, readOnly: true}
            - {name: state, mountPath: /var/lib/zef}
      volumes:
        - name: key
          secret: {secretName: zef-key, defaultMode: 288} # 0440
        - name: tls
          secret: {secretName: zef-tls, defaultMode: 288} # 0440
        - name: genesis
          configMap: {name: zef-genesis}
        - name: state
          emptyDir: {sizeLimit: 256Mi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zef-worker
  namespace: zef
  labels:
    app.kubernetes.io/name: zef-worker
    app.kubernetes.io/part-of: zef
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: zef-worker
