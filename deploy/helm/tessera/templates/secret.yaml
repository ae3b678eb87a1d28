{{- if not .Values.auth.existingSecret }}
{{- $name := include "tessera.name" . }}
{{- $kept := dig "data" .Values.auth.passwordKey "" (lookup "v1" "Secret" .Release.Namespace $name) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
data:
  {{ .Values.auth.passwordKey }}: {{ $kept | default (randAlphaNum 32 | b64enc) | quote }}
{{- end }}
