# Two interchangeable, stateless signers. Each worker records what it may have signed in its own write-ahead log.
apiVersion: v1
kind: Service
metadata:
  name: zef-signer
  namespace: zef
  labels:
    app.kubernetes.io/name: zef-signer
    app.kubernetes.io/part-of: zef
spec:
  selector:
    app.kubernetes.io/name: zef-signer
  ports:
    - name: signer
      port: 7300
      targetPort: signer
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: zef-signer
  namespace: zef
  labels:
    app.kubernetes.io/name: zef-signer
    app.kubernetes.io/part-of: zef
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      app.kubernetes.io/name: zef-signer
  template:
    metadata:
      labels:
        app.kubernetes.io/name: zef-signer
        app.kubernetes.io/part-of: zef
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      securityContext:
        runAsNonRoot: true
        # A different user from the other pods, in case they share a node.
        runAsUser: 10002
        runAsGroup: 10002
        fsGroup: 10002
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: zef-signer
      containers:
        - name: signer
          image: zef
          command: ["zef", "signer"]
          args:
            - --genesis=/etc/zef/genesis/genesis.json
            - --key=/secrets/key/validator.key
            - --passphrase-file=/secrets/key/passphrase
            - --tls=/secrets/tls
            - --listen=$(POD_IP):7300
            - --metrics=$(POD_IP):7009
            - --store=$(ZEF_STORE)
            - --wait-for-store
            - --log-format=json
          env:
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
          envFrom:
            # Separate, read-only store credentials.
            - secretRef: {name: zef-signer-store-credentials}
          ports:
            - {name: signer, containerPort: 7300}
            - {name: metrics, containerPort: 7009}
          lifecycle:
            preStop:
              # Until the Service no longer leads workers here.
              exec: {command: ["sleep", "5"]}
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
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: key, mountPath: /secrets/key, readOnly: true}
            - {name: tls, mountPath: /secrets/tls, readOnly: true}
            - {name: genesis, mountPath: /etc/zef/genesis, readOnly: true}
            - {name: state, mountPath: /var/lib/zef}
      volumes:
        - name: key
          secret: {secretName: zef-signer, defaultMode: 288} # 0440
        - name: tls
          secret: {secretName: zef-signer, defaultMode: 288} # 0440
        - name: genesis
          configMap: {name: zef-genesis}
        - name: state
          emptyDir: {sizeLimit: 256Mi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zef-signer
  namespace: zef
  labels:
    app.kubernetes.io/name: zef-signer
    app.kubernetes.io/part-of: zef
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: zef-signer
