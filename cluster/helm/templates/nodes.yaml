apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "thalweg.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ len .Values.nodeIds }}
  # No node is ready before a majority runs.
  podManagementPolicy: Parallel
  minReadySeconds: 15
  selector:
    matchLabels: {{- include "thalweg.labels" . | nindent 6 }}
      app.kubernetes.io/component: node
  template:
    metadata:
      labels: {{- include "thalweg.labels" . | nindent 8 }}
        app.kubernetes.io/component: node
    spec:
      {{- include "thalweg.pod" . | nindent 6 }}
      # Otherwise the node is the first process, which a drill cannot silence.
      shareProcessNamespace: true
      {{- with .Values.node.spreadBy }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ . }}
              labelSelector:
                matchLabels: {{- include "thalweg.labels" $ | nindent 18 }}
                  app.kubernetes.io/component: node
      {{- end }}
      containers:
        - name: node
          {{- include "thalweg.container" . | nindent 10 }}
          command:
            - thalweg-node
            - --secrets-key-file=/etc/thalweg/certs/secrets.key
            - --backup-dir=/var/backups/thalweg
            - --backup-key-file=/etc/thalweg/certs/backup.key
          args: {{ include "thalweg.arguments" .Values.node.options }}
          env:
            - {name: THALWEG_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: THALWEG_NODE_IDS, value: {{ join "," .Values.nodeIds | quote }}}
            - {name: THALWEG_URL, value: "https://{{ .Release.Name }}:8080"}
            - {name: THALWEG_CA_FILE, value: /etc/thalweg/certs/ca.pem}
            {{- if .Values.found }}
            - {name: THALWEG_FIRST_MEMBERS, value: {{ include "thalweg.members" . | quote }}}
            {{- end }}
            {{- include "thalweg.env" .Values.node.env | indent 12 }}
          ports:
            - {name: https, containerPort: 8080}
            - {name: peers, containerPort: 9301}
          # An hour: for a large state, or for an operator to add an empty node.
          startupProbe:
            httpGet: {scheme: HTTPS, port: https, path: /thalweg/v1/live}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {scheme: HTTPS, port: https, path: /thalweg/v1/live}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {scheme: HTTPS, port: https, path: /thalweg/v1/ready}
            periodSeconds: 5
            timeoutSeconds: 3
          resources: {{ toJson .Values.node.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/thalweg}
            - {name: backups, mountPath: /var/backups/thalweg}
            - {name: certs, mountPath: /etc/thalweg/certs, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- include "thalweg.mounts" .Values.node.mounts | indent 12 }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- include "thalweg.volumes" .Values.node.mounts | indent 8 }}
        - name: certs
          secret:
            secretName: {{ .Values.certificates }}
            defaultMode: 0440
            items:
              - {key: ca.pem, path: ca.pem}
              - {key: secrets.key, path: secrets.key}
              - {key: backup.key, path: backup.key}
              {{- range .Values.nodeIds }}
              - {key: ca.pem, path: node{{ . }}/ca.pem}
              - {key: node{{ . }}.pem, path: node{{ . }}/node.pem}
              - {key: node{{ . }}.key, path: node{{ . }}/node.key}
              {{- end }}
  volumeClaimTemplates:
    {{- range $name := list "data" "backups" }}
    {{- with get $.Values.node $name }}
    - metadata: {name: {{ $name }}}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .size }}}}
        {{- with .storageClass }}
        storageClassName: {{ . }}
        {{- end }}
    {{- end }}
    {{- end }}
