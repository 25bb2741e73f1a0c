{{- define "thalweg.labels" -}}
app.kubernetes.io/name: thalweg
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "thalweg.pod" -}}
automountServiceAccountToken: false
# They would set THALWEG_PORT and the like.
enableServiceLinks: false
terminationGracePeriodSeconds: 60
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "thalweg.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "thalweg.members" -}}
{{- range $pod, $id := .Values.nodeIds }}
{{- if $pod }},{{ end }}{{ $id }}={{ $.Release.Name }}-{{ $pod }}.{{ $.Release.Name }}-peers:9301
{{- end }}
{{- end }}
