apiVersion: v1
kind: Service
metadata:
  name: {{ include "tessera.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
  annotations: {{- toYaml .Values.service.annotations | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "tessera.selector" . | nindent 4 }}
  ports:
    - { name: redis, port: {{ .Values.service.port }}, targetPort: redis }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "tessera.name" . }}-pods
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
    app.kubernetes.io/component: pods
spec:
  clusterIP: None
  # No pod is ready before it has found the others by these names.
  publishNotReadyAddresses: true
  selector: {{- include "tessera.selector" . | nindent 4 }}
  ports:
    - { name: redis, port: 6379, targetPort: redis }
    - { name: http, port: 8080, targetPort: http }
