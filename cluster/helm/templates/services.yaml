apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "thalweg.labels" . | nindent 4 }}
spec:
  selector: {{- include "thalweg.labels" . | nindent 4 }}
    app.kubernetes.io/component: node
  ports:
    - {name: https, port: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "thalweg.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector: {{- include "thalweg.labels" . | nindent 4 }}
    app.kubernetes.io/component: node
  ports:
    - {name: peers, port: 9301}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "thalweg.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "thalweg.labels" . | nindent 6 }}
      app.kubernetes.io/component: node
