{{/* Unless stated otherwise, a template takes the list (root context, role). */}}

{{/* Takes the root context. Short enough for the labels that Kubernetes derives from a StatefulSet's name. */}}
{{- define "zef.prefix" -}}
{{- $name := contains "zef" .Release.Name | ternary .Release.Name (printf "%s-zef" .Release.Name) -}}
{{- if gt (len $name) 44 }}{{ fail "the release's name is too long: use at most 40 characters" }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "zef.name" -}}
{{ include "zef.prefix" (first .) }}-{{ last . }}
{{- end }}

{{- define "zef.selector" -}}
matchLabels:
  app.kubernetes.io/name: {{ include "zef.name" . }}
{{- end }}

{{- define "zef.labels" -}}
app.kubernetes.io/name: {{ include "zef.name" . }}
app.kubernetes.io/part-of: {{ include "zef.prefix" (first .) }}
{{- end }}

{{- define "zef.metadata" -}}
metadata:
  name: {{ include "zef.name" . }}
  namespace: {{ (first .).Release.Namespace | quote }}
  labels:
    {{- include "zef.labels" . | nindent 4 }}
    app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
{{- end }}

{{/* As JSON. The common ones grant access to the store, which the public gateway must not have. */}}
{{- define "zef.serviceAccountAnnotations" -}}
{{- $values := (first .).Values -}}
{{- $common := eq (last .) "gateway" | ternary dict $values.common.serviceAccountAnnotations -}}
{{- merge dict ((index $values (last .)).serviceAccountAnnotations | default dict) $common | toJson -}}
{{- end }}

{{- define "zef.serviceAccount" -}}
{{- $annotations := include "zef.serviceAccountAnnotations" . | fromJson -}}
{{- if eq (last .) "init" }}{{ $annotations = merge (include "zef.hook" "-1" | fromYaml) $annotations }}{{ end -}}
apiVersion: v1
kind: ServiceAccount
{{ include "zef.metadata" . }}
  {{- with $annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}

{{/* Takes the weight. */}}
{{- define "zef.hook" -}}
helm.sh/hook: pre-install,pre-upgrade
helm.sh/hook-weight: {{ quote . }}
helm.sh/hook-delete-policy: before-hook-creation{{ if ne . "0" }},hook-succeeded{{ end }}
{{- end }}

{{- define "zef.roleBinding" -}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "zef.name" . }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "zef.name" . }}, namespace: {{ (first .).Release.Namespace | quote }}}
{{- end }}

{{/* A fault of the store or the signer makes every worker unready, which must not block the drain of a node. */}}
{{- define "zef.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "zef.metadata" . }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    {{- include "zef.selector" . | nindent 4 }}
{{- end }}

{{/* Up to the template's pod. A new pod is ready before an old one stops. */}}
{{- define "zef.deployment" -}}
apiVersion: apps/v1
kind: Deployment
{{ include "zef.metadata" . }}
spec:
  {{- with (index (first .).Values (last .)).replicas }}
  replicas: {{ . }}
  {{- end }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    {{- include "zef.selector" . | nindent 4 }}
{{- end }}

{{/* The part of a public Service before its ports. */}}
{{- define "zef.publicService" -}}
{{- $service := (index (first .).Values (last .)).service -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ eq (last .) "balancer" | ternary (include "zef.prefix" (first .)) (include "zef.name" .) }}
  namespace: {{ (first .).Release.Namespace | quote }}
  labels:
    {{- include "zef.labels" . | nindent 4 }}
  {{- with $service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $service.type }}
  {{- if ne $service.type "ClusterIP" }}
  # Keeps the clients' addresses, by which connections are limited, and avoids a second hop.
  externalTrafficPolicy: Local
  {{- end }}
  selector:
    app.kubernetes.io/name: {{ include "zef.name" . }}
{{- end }}
