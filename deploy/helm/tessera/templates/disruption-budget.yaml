{{- if and .Values.disruptionBudget.enabled (ne .Values.mode "single") }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "tessera.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "tessera.selector" . | nindent 6 }}
{{- end }}
