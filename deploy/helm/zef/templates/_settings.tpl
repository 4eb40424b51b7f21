{{/* All of these take the root context. */}}

{{/* What the values' schema cannot express. */}}
{{- define "zef.check" -}}
{{- with .Values -}}
{{- if not .image.repository }}{{ fail "set image.repository to where you pushed the output of 'make image'" }}{{ end -}}
{{- if not .store.url }}{{ fail "set store.url to the validator's object store" }}{{ end -}}
{{- if not (or .store.id (and .init.enabled .init.until)) -}}
{{- fail "set store.id to the output of 'zef store id'; or, for a key that has never voted, set init.enabled, init.index and init.until (today's date)" -}}
{{- end -}}
{{- if and .init.enabled (kindIs "invalid" .init.index) }}{{ fail "set init.index to the validator's index in the committee" }}{{ end -}}
{{- if gt (int .worker.min) (int .worker.max) }}{{ fail "worker.min is greater than worker.max" }}{{ end -}}
{{- if and (eq .worker.mode "statefulset") (lt (int .worker.max) 2) -}}
{{- fail "worker.max must be at least 2: the only worker of a StatefulSet hands its shards to a second one during an update" -}}
{{- end -}}
{{- if and .balancer.tls.only (not .balancer.tls.secret) }}{{ fail "balancer.tls.only needs balancer.tls.secret" }}{{ end -}}
{{- if and .gateway.ingress.host (not .gateway.enabled) }}{{ fail "gateway.ingress.host needs gateway.enabled" }}{{ end -}}
{{- if eq .store.url (.store.anchor | default "") }}{{ fail "store.anchor is the store itself: name another bucket" }}{{ end -}}
{{- if not (or .store.credentialsSecret .common.env .worker.env) -}}
{{- range $key, $url := pick .store "url" "anchor" -}}
{{- if and (hasPrefix "gcs://" $url) (not (regexMatch "[?&]auth=" $url)) -}}
{{- fail (printf "store.%s has no credentials: add ?auth=identity for a workload identity, or set store.credentialsSecret" $key) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $key := list "store" "store-id" "anchor" -}}
{{- if hasKey $.Values.settings $key }}{{ fail (printf "remove settings.%s: use store.url, store.id and store.anchor" $key) }}{{ end -}}
{{- end -}}
{{- with include "zef.rollbackRisk" $ -}}
{{- fail (printf "%s, so the key could sign twice after a restore: name another bucket (docs/operate/deploy.md#add-an-anchor-in-the-cluster), or set settings.accept-rollback-risk" .) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Why a restored store would go undetected. Empty if it would be detected, or if the operator accepts the risk. */}}
{{- define "zef.rollbackRisk" -}}
{{- $settings := .Values.settings | default dict -}}
{{- $anchor := .Values.store.anchor | default "" -}}
{{- $prefix := "(://[^/?]+)[^?]*" -}}
{{- if eq (get $settings "accept-rollback-risk" | toString) "true" -}}
{{- else if not $anchor -}}
store.anchor is empty
{{- else if eq (regexReplaceAll $prefix $anchor "${1}") (regexReplaceAll $prefix .Values.store.url "${1}") -}}
store.anchor is in the store's bucket
{{- end -}}
{{- end }}

{{/* Of the process that holds the key, as YAML. */}}
{{- define "zef.keySettings" -}}
key: {{ .Values.key.uri | default "/secrets/key/validator.key" | toJson }}
{{- if include "zef.keyFiles" . }}
passphrase-file: /secrets/key/passphrase
{{- end }}
{{- if hasPrefix "pkcs11:" .Values.key.uri }}
# Outlives the container, whose restarts would otherwise use up the HSM's attempts.
pin-refusal-file: /var/lib/zef/pin-refused
{{- end }}
{{- end }}

{{/* The entries of key.secret that are needed, separated by spaces. */}}
{{- define "zef.keyFiles" -}}
{{- if not .Values.key.uri }}validator.key passphrase{{ else if hasPrefix "pkcs11:" .Values.key.uri }}passphrase{{ end -}}
{{- end }}

{{/* The chart's own settings, as YAML. Those that differ from pod to pod are flags. */}}
{{- define "zef.ownSettings" -}}
{{- $pool := eq .Values.worker.mode "pool" -}}
store: {{ toJson .Values.store.url }}
{{- with .Values.store.id }}
store-id: {{ toJson . }}
{{- end }}
{{- with .Values.store.anchor }}
anchor: {{ toJson . }}
{{- end }}
wait-for-store: true
genesis: /etc/zef/genesis/genesis.json
network: /etc/zef/genesis/network.json
tls: /secrets/tls
{{- if .Values.validator.newcomer }}
newcomer: true
{{- end }}
worker:
  # After a crash, the pod's next container uploads the remaining service logs.
  log-spool: /var/lib/zef/logs
  successor-wait-s: 60
  {{- if .Values.signer.enabled }}
  signer: {{ include "zef.name" (list . "signer") }}:7300
  {{- else }}
  {{- include "zef.keySettings" . | nindent 2 }}
  {{- end }}
balancer:
  log-spool: /var/lib/zef/logs
  # Time for the load balancer to notice that a pod is terminating.
  drain-delay-ms: 10000
  {{- if .Values.balancer.tls.secret }}
  certificate: /secrets/public/tls.crt
  certificate-key: /secrets/public/tls.key
  {{- end }}
controller:
  log-spool: /var/lib/zef/logs
  {{- if $pool }}
  pool: true
  {{- else }}
  stateful-set: {{ include "zef.name" (list . "worker") }}
  workers-min: {{ .Values.worker.min }}
  workers-max: {{ .Values.worker.max }}
  {{- end }}
{{- if .Values.signer.enabled }}
signer:
  {{- include "zef.keySettings" . | nindent 2 }}
  {{- if $pool }}
  pool: true
  {{- end }}
{{- end }}
{{- if .Values.gateway.enabled }}
gateway:
  balancer: [{{ printf "%s:7000" (include "zef.name" (list . "balancer")) | quote }}]
  {{- if .Values.gateway.tls.secret }}
  certificate: /secrets/public/tls.crt
  certificate-key: /secrets/public/tls.key
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes a map. JSON's strings, numbers, booleans and arrays are valid TOML. */}}
{{- define "zef.tomlKeys" -}}
{{- range $key, $value := . }}
{{- if not (kindIs "map" $value) }}
{{ regexMatch "^[a-z0-9-]+$" $key | ternary $key (toJson $key) }} = {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes (root context, role). The configuration file; for a role other than "", only what that role reads. */}}
{{- define "zef.toml" -}}
{{- $all := mustMergeOverwrite (include "zef.ownSettings" (first .) | fromYaml) (deepCopy (first .).Values.settings) -}}
{{- $role := last . -}}
{{- include "zef.tomlKeys" $all | trim }}
{{- range $table, $keys := $all }}
{{- if and (kindIs "map" $keys) (has $role (list "" $table)) }}

[{{ regexMatch "^[a-z]+$" $table | ternary $table (toJson $table) }}]
{{- include "zef.tomlKeys" $keys }}
{{- end }}
{{- end }}
{{- end }}
