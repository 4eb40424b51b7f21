{{/* Takes (root context, name, podSelector as YAML). */}}
{{- define "zef.policy" -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "zef.metadata" (initial .) }}
spec:
  podSelector:
    {{- last . | nindent 4 }}
  policyTypes: [Ingress]
{{- end }}

{{- if .Values.networkPolicy.enabled }}
{{- $all := printf "matchLabels: {app.kubernetes.io/part-of: %s}" (include "zef.prefix" .) }}
{{- $of := dict }}
{{- range $role := list "worker" "balancer" "controller" "signer" "gateway" }}
{{- $_ := set $of $role (include "zef.selector" (list $ $role)) }}
{{- end }}
# Denies all other ingress to the release's pods.
{{ include "zef.policy" (list . "metrics" $all) }}
  {{- with .Values.networkPolicy.metricsFrom }}
  ingress:
    - from: {{ toJson . }}
      ports: [{protocol: TCP, port: metrics}]
  {{- end }}
---
{{ include "zef.policy" (list . "balancer" $of.balancer) }}
  ingress:
    {{- if .Values.balancer.tls.secret }}
    - ports: [{protocol: TCP, port: client-tls}]
    {{- end }}
    - ports: [{protocol: TCP, port: client}]
      {{- if .Values.balancer.tls.only }}
      from:
        - podSelector: {{ fromYaml $of.gateway | toJson }}
      {{- end }}
---
{{ include "zef.policy" (list . "worker" $of.worker) }}
  ingress:
    - from:
        - podSelector: {{ fromYaml $of.balancer | toJson }}
        - podSelector: {{ fromYaml $of.controller | toJson }}
      ports: [{protocol: TCP, port: client}]
    - from:
        - podSelector: {{ fromYaml $of.worker | toJson }}
        - podSelector: {{ fromYaml $of.controller | toJson }}
      ports: [{protocol: TCP, port: internal}]
{{- if .Values.signer.enabled }}
---
{{ include "zef.policy" (list . "signer" $of.signer) }}
  ingress:
    - from:
        - podSelector: {{ fromYaml $of.worker | toJson }}
      ports: [{protocol: TCP, port: signer}]
{{- end }}
{{- if .Values.gateway.enabled }}
---
{{ include "zef.policy" (list . "gateway" $of.gateway) }}
  ingress:
    - ports: [{protocol: TCP, port: http}]
{{- end }}
{{- end }}
