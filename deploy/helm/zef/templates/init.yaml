{{/*
Helm, or a tool that applies the chart, may run this job again at any time. It then finds the store's id pinned, in store.id
or in the ConfigMap that its first run created, and only checks. That ConfigMap is no part of the release and outlives it.
If it is lost together with the store, init.until has passed.
*/}}
{{- define "zef.init" -}}
args:
  - --genesis=/etc/zef/genesis/genesis.json
  - --validator={{ int .Values.init.index }}
  - --workers={{ eq .Values.worker.mode "pool" | ternary 1 .Values.worker.min }}
  # Kubernetes would expand $(NAME).
  - {{ printf "--store=%s" .Values.store.url | replace "$" "$$" | toJson }}
  {{- with .Values.store.anchor }}
  - {{ printf "--anchor=%s" . | replace "$" "$$" | toJson }}
  {{- end }}
  {{- if eq (get .Values.settings "accept-rollback-risk" | toString) "true" }}
  - --accept-rollback-risk
  {{- end }}
  {{- if .Values.store.id }}
  - --store-id={{ .Values.store.id }}
  {{- else }}
  - --until={{ .Values.init.until }}
  - --config-map={{ include "zef.name" (list . "store-id") }}
  {{- end }}
  {{- if .Values.validator.newcomer }}
  - --newcomer
  - --network=/etc/zef/genesis/network.json
  {{- end }}
graceSeconds: 10
usesApi: {{ empty .Values.store.id }}
{{- end }}

{{- if .Values.init.enabled }}
{{- $id := list . "init" }}
{{ include "zef.serviceAccount" $id }}
{{- if not .Values.store.id }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "zef.metadata" $id }}
  annotations:
    {{- include "zef.hook" "-1" | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "zef.name" (list . "store-id") }}]
    verbs: [get]
  # Kubernetes cannot limit creation to a name.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "zef.metadata" $id }}
  annotations:
    {{- include "zef.hook" "-1" | nindent 4 }}
{{ include "zef.roleBinding" $id }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
{{ include "zef.metadata" $id }}
  annotations:
    {{- include "zef.hook" "0" | nindent 4 }}
spec:
  backoffLimit: 2
  # Retrying cannot mend bad input or a refusal.
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes: {operator: In, values: [2, 4]}
  template:
    {{- include "zef.pod" (append $id (include "zef.init" .)) | nindent 4 }}
{{- end }}
