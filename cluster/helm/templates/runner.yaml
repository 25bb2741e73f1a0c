apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-runner
  labels: {{- include "thalweg.labels" . | nindent 4 }}
spec:
  {{- if not (.Values.runner.keda).enabled }}
  replicas: {{ .Values.runner.replicas }}
  {{- end }}
  selector:
    matchLabels: {{- include "thalweg.labels" . | nindent 6 }}
      app.kubernetes.io/component: runner
  template:
    metadata:
      labels: {{- include "thalweg.labels" . | nindent 8 }}
        app.kubernetes.io/component: runner
    spec:
      {{- include "thalweg.pod" . | nindent 6 }}
      containers:
        - name: runner
          {{- include "thalweg.container" . | nindent 10 }}
          command: [thalweg, runner, --allow-folder, /var/lib/thalweg, --metrics-file, /tmp/metrics]
          args: {{ include "thalweg.arguments" .Values.runner.options }}
          env:
            - {name: THALWEG_URL, value: "https://{{ .Release.Name }}:8080"}
            - {name: THALWEG_CA_FILE, value: /etc/thalweg/certs/ca.pem}
            - {name: THALWEG_TOKEN, valueFrom: {secretKeyRef: {name: {{ .Values.runner.tokenSecret }}, key: token}}}
            {{- include "thalweg.env" .Values.runner.env | indent 12 }}
          livenessProbe:
            exec: {command: [sh, -c, "test $$(($$(date +%s) - $$(stat -c %Y /tmp/metrics))) -lt 60"]}
            initialDelaySeconds: 30
            periodSeconds: 30
            timeoutSeconds: 5
          resources: {{ toJson .Values.runner.resources }}
          volumeMounts:
            - {name: files, mountPath: /var/lib/thalweg}
            - {name: ca, mountPath: /etc/thalweg/certs, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- include "thalweg.mounts" .Values.runner.mounts | indent 12 }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- include "thalweg.volumes" .Values.runner.mounts | indent 8 }}
        {{- /* Helm merges maps, and --reuse-values may bring the emptyDir of an earlier chart along. */}}
        {{- $files := .Values.runner.files | default dict }}
        - {{ merge (dict "name" "files") (omit $files "emptyDir" | default $files | default (dict "emptyDir" dict)) | toJson }}
        - name: ca
          secret:
            secretName: {{ .Values.certificates }}
            items: [{key: ca.pem, path: ca.pem}]
