# Controllers may only read and set the number of worker replicas.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: zef-controller
  namespace: zef
  labels:
    app.kubernetes.io/name: zef-controller
    app.kubernetes.io/part-of: zef
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: zef-controller
  namespace: zef
  labels:
    app.kubernetes.io/name: zef-controller
    app.kubernetes.io/part-of: zef
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [zef-worker]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: zef-controller
  namespace: zef
  labels:
    app.kubernetes.io/name: zef-controller
    app.kubernetes.io/part-of: zef
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: zef-controller
subjects:
  - kind: ServiceAccount
    name: zef-controller
    namespace: zef
---
# A leader and a standby. Two simultaneous leaders would duplicate work but cannot harm safety.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: zef-controller
  namespace: zef
  labels:
    app.kubernetes.io/name: zef-controller
    app.kubernetes.io/part-of: zef
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      app.kubernetes.io/name: zef-controller
  template:
    metadata:
      labels:
        app.kubernetes.io/name: zef-controller
        app.kubernetes.io/part-of: zef
    spec:
      serviceAccountName: zef-controller
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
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
              app.kubernetes.io/name: zef-controller
      containers:
        - name: controller
          image: zef
          command: ["zef", "controller"]
          args:
            - --stateful-set=zef-worker
            - --workers-min=$(WORKERS_MIN)
            - --workers-max=$(WORKERS_MAX)
            - --genesis=/etc/zef/genesis/genesis.json
            - --network=/etc/zef/genesis/network.json
            - --tls=/secrets/tls
            - --metrics=$(POD_IP):7009
            - --store=$(ZEF_STORE)
            - --wait-for-store
            - --log-format=json
            # After a crash, the pod's next container uploads the remaining service logs.
            - --log-spool=/var/lib/zef/logs
          env:
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - name: WORKERS_MIN
              valueFrom:
                configMapKeyRef: {name: zef, key: workers-min}
            - name: WORKERS_MAX
              valueFrom:
                configMapKeyRef: {name: zef, key: workers-max}
            # For `kubectl exec ... zef status`.
            - {name: ZEF_TLS, value: /secrets/tls}
            - name: ZEF_STORE
              valueFrom:
                configMapKeyRef: {name: zef, key: store}
            - name: ZEF_STORE_ID
              valueFrom:
                configMapKeyRef: {name: zef, key: store-id, optional: true}
            - name: ZEF_ANCHOR
              valueFrom:
                configMapKeyRef: {name: zef, key: anchor, optional: true}
          envFrom:
            - secretRef: {name: zef-store-credentials}
          ports:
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
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: tls, mountPath: /secrets/tls, readOnly: true}
            - {name: genesis, mountPath: /etc/zef/genesis, readOnly: true}
            - {name: state, mountPath: /var/lib/zef}
      volumes:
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
  name: zef-controller
  namespace: zef
  labels:
    app.kubernetes.io/name: zef-controller
    app.kubernetes.io/part-of: zef
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: zef-controller
