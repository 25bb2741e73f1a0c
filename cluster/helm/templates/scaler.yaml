{{- if (.Values.runner.keda).enabled }}
{{- $keda := .Values.runner.keda }}
{{- /* The runners' own options say which jobs they take, and how many at once. */}}
{{- $labels := list "" }}
{{- $parallel := "8" }}
{{- $tenant := "" }}
{{- $words := list }}
{{- range fromJsonArray (include "thalweg.arguments" .Values.runner.options) }}
{{- $words = concat $words (hasPrefix "--" . | ternary (regexSplit "=" . 2) (list .)) }}
{{- end }}
{{- $last := "" }}
{{- range $words }}
{{- if eq $last "--label" }}{{ $labels = append $labels . }}{{ end }}
{{- if eq $last "--parallel" }}{{ $parallel = . }}{{ end }}
{{- if eq $last "--tenant" }}{{ $tenant = printf "&tenantId=%s" (urlquery .) }}{{ end }}
{{- $last = . }}
{{- end }}
{{- $types := $keda.types | default (list "thalweg:*") }}
{{- $host := $keda.host | default (printf "%s.%s.svc" .Release.Name .Release.Namespace) }}
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata:
  name: {{ .Release.Name }}-runner
  labels: {{- include "thalweg.labels" . | nindent 4 }}
spec:
  secretTargetRef:
    - {parameter: token, name: {{ .Values.runner.tokenSecret }}, key: token}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: {{ .Release.Name }}-runner
  labels: {{- include "thalweg.labels" . | nindent 4 }}
spec:
  scaleTargetRef: {name: {{ .Release.Name }}-runner}
  minReplicaCount: {{ .Values.runner.replicas }}
  maxReplicaCount: {{ $keda.maxReplicas | default 10 }}
  triggers:
    - type: metrics-api
      metadata:
        url: "https://{{ $host }}:8080/thalweg/v1/runners/backlog?type={{ join "," $types | urlquery }}&label={{ join "," $labels | urlquery }}{{ $tenant }}"
        valueLocation: total
        targetValue: {{ quote $parallel }}
        authMode: bearer
      authenticationRef: {name: {{ .Release.Name }}-runner}
{{- end }}
