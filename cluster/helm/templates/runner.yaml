apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-runner
  labels: {{- include "thalweg.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.runner.replicas }}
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
          args: {{ toJson .Values.runner.options }}
          env:
            - {name: THALWEG_URL, value: "https://{{ .Release.Name }}:8080"}
            - {name: THALWEG_CA_FILE, value: /etc/thalweg/ca.pem}
            - {name: THALWEG_TOKEN, valueFrom: {secretKeyRef: {name: {{ .Values.runner.tokenSecret }}, key: token}}}
            {{- range .Values.runner.env }}
            - {{ toJson . }}
            {{- end }}
          livenessProbe:
            exec: {command: [sh, -c, "test $$(($$(date +%s) - $$(stat -c %Y /tmp/metrics))) -lt 60"]}
            initialDelaySeconds: 30
            periodSeconds: 30
            timeoutSeconds: 5
          resources: {{ toJson .Values.runner.resources }}
          volumeMounts:
            - {name: files, mountPath: /var/lib/thalweg}
            - {name: ca, mountPath: /etc/thalweg, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {{ merge (dict "name" "files") .Values.runner.files | toJson }}
        - name: ca
          secret:
            secretName: {{ .Values.certificates }}
            items: [{key: ca.pem, path: ca.pem}]
