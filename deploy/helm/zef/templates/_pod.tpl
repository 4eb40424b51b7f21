{{/*
The pod template of a role. Takes (root context, role, description), where the description is YAML with:
  args, env, ports, readiness (an httpGet), preStopSeconds, graceSeconds, certificates (names in the TLS Secret),
  holdsKey, publicSecret, usesApi
*/}}
{{- define "zef.pod" -}}
{{- $ := index . 0 }}{{ $role := index . 1 }}{{ $pod := index . 2 | fromYaml }}
{{- with $pod.Error }}{{ fail . }}{{ end }}
{{- $id := list $ $role }}{{ $own := index $.Values $role }}{{ $common := $.Values.common }}
{{- $server := ne $role "init" }}
{{- $user := eq $role "signer" | ternary 10002 10001 }}
{{- $labels := merge (include "zef.labels" $id | fromYaml) ($own.podLabels | default dict) $common.podLabels }}
{{- /* AKS gives the identity only to pods with this label. */}}
{{- if hasKey (include "zef.serviceAccountAnnotations" $id | fromJson) "azure.workload.identity/client-id" }}
{{- $labels = merge $labels (dict "azure.workload.identity/use" "true") }}
{{- end }}
{{- $annotations := merge dict ($own.podAnnotations | default dict) $common.podAnnotations }}
{{- if $server }}{{ $_ := set $annotations "checksum/settings" (include "zef.toml" $id | sha256sum) }}{{ end -}}
metadata:
  labels: {{ toJson $labels }}
  annotations: {{ toJson $annotations }}
spec:
  {{- $spec := include "zef.podSpec" (dict "root" $ "role" $role "pod" $pod "user" $user) | fromYaml }}
  {{- with $spec.Error }}{{ fail . }}{{ end }}
  {{- mustMergeOverwrite $spec (deepCopy $common.podSpec) (deepCopy ($own.podSpec | default dict)) | toYaml | nindent 2 }}
{{- end }}

{{- define "zef.podSpec" -}}
{{- $values := .root.Values }}{{ $id := list .root .role }}{{ $own := index $values .role }}{{ $common := $values.common }}
{{- $server := ne .role "init" }}
{{- $volumes := include "zef.volumes" . | fromYamlArray -}}
serviceAccountName: {{ include "zef.name" $id }}
automountServiceAccountToken: {{ .pod.usesApi | default false }}
# Links would be variables whose names start with ZEF_.
enableServiceLinks: false
terminationGracePeriodSeconds: {{ .pod.graceSeconds }}
{{- with $values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
securityContext:
  runAsNonRoot: true
  runAsUser: {{ .user }}
  runAsGroup: {{ .user }}
  fsGroup: {{ .user }}
  seccompProfile: {type: RuntimeDefault}
{{- if $server }}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      {{- include "zef.selector" $id | nindent 6 }}
{{- else }}
restartPolicy: Never
{{- end }}
containers:
  - name: {{ .role }}
    {{- with $values.image }}
    image: {{ printf "%s%s" .repository (.digest | empty | ternary (printf ":%s" (.tag | default $.root.Chart.AppVersion)) (printf "@%s" .digest)) | quote }}
    imagePullPolicy: {{ .pullPolicy }}
    {{- end }}
    command: [zef, {{ $server | ternary .role "store, init" }}]
    args: {{ concat .pod.args ($server | ternary (list "--metrics=$(POD_IP):7009") list) | toJson }}
    env:
      {{- if $server }}
      - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
      - {name: ZEF_CONFIG, value: /etc/zef/config/zef.toml}
      {{- if not $values.store.id }}
      - name: ZEF_STORE_ID
        valueFrom:
          configMapKeyRef: {name: {{ include "zef.name" (list .root "store-id") }}, key: store-id}
      {{- end }}
      {{- end }}
      {{- range concat (.pod.env | default list) $common.env ($own.env | default list) }}
      - {{ toJson . }}
      {{- end }}
    {{- $credentials := $own.credentialsSecret | default $values.store.credentialsSecret }}
    {{- if and $credentials (ne .role "gateway") }}
    envFrom:
      - secretRef: {name: {{ quote $credentials }}}
    {{- end }}
    {{- if $server }}
    ports: {{ append (.pod.ports | default list) (dict "name" "metrics" "containerPort" 7009) | toJson }}
    {{- with .pod.preStopSeconds }}
    lifecycle:
      preStop:
        exec: {command: [sleep, {{ quote . }}]}
    {{- end }}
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
      httpGet: {{ .pod.readiness | default (dict "path" "/readyz" "port" "metrics") | toJson }}
      periodSeconds: 2
      timeoutSeconds: 5
      failureThreshold: 2
    {{- end }}
    terminationMessagePolicy: FallbackToLogsOnError
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL]}
    resources: {{ toJson $own.resources }}
    volumeMounts:
      {{- range $volumes }}
      - {name: {{ .name }}, mountPath: {{ .at }}, readOnly: {{ hasKey . "emptyDir" | not }}}
      {{- end }}
      {{- range concat $common.volumeMounts ($own.volumeMounts | default list) }}
      - {{ toJson . }}
      {{- end }}
volumes:
  {{- range concat $volumes $common.volumes ($own.volumes | default list) }}
  - {{ omit . "at" | toJson }}
  {{- end }}
{{- end }}

{{/* With `at`, their mount points. Secrets are mounted, not copied, so that processes see renewed certificates. */}}
{{- define "zef.volumes" -}}
{{- $values := .root.Values -}}
{{- if ne .role "balancer" }}
- {name: genesis, at: /etc/zef/genesis, configMap: {name: {{ quote $values.genesisConfigMap }}}}
{{- end }}
{{- if ne .role "init" }}
- {name: config, at: /etc/zef/config, configMap: {name: {{ include "zef.name" (list .root "config") }}}}
- {name: state, at: /var/lib/zef, emptyDir: {sizeLimit: 256Mi}}
{{- end }}
{{- with .pod.certificates }}
- name: tls
  at: /secrets/tls
  secret:
    secretName: {{ quote $values.tlsSecret }}
    defaultMode: 288  # 0440
    items:
      - {key: ca.pem, path: ca.pem}
      {{- range . }}
      - {key: {{ . }}.pem, path: {{ . }}.pem}
      - {key: {{ . }}.key, path: {{ . }}.key}
      {{- end }}
{{- end }}
{{- if and .pod.holdsKey (include "zef.keyFiles" .root) }}
- name: key
  at: /secrets/key
  secret:
    secretName: {{ quote $values.key.secret }}
    defaultMode: 288
    items:
      {{- range include "zef.keyFiles" .root | splitList " " }}
      - {key: {{ . }}, path: {{ . }}}
      {{- end }}
{{- end }}
{{- with .pod.publicSecret }}
- {name: public, at: /secrets/public, secret: {secretName: {{ quote . }}, defaultMode: 288}}
{{- end }}
{{- end }}

{{/* Takes (root context, role). The end of a role's workload, described by the template zef.ROLE, and what every role has. */}}
{{- define "zef.workload" -}}
{{- $description := include (printf "zef.%s" (last .)) (first .) }}
  template:
    {{- include "zef.pod" (append . $description) | nindent 4 }}
---
{{ include "zef.serviceAccount" . }}
---
{{ include "zef.budget" . }}
{{- end }}
