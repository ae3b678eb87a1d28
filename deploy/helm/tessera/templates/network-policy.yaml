{{- /* A cluster's bus has no password, so without TLS it always gets a policy. */}}
{{- if or .Values.networkPolicy.enabled (and (eq .Values.mode "cluster") (not .Values.tls.existingSecret)) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "tessera.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "tessera.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "tessera.selector" . | nindent 14 }}
      ports: [{ port: 6379 }, { port: 16379 }]
    {{- if not .Values.networkPolicy.enabled }}
    - ports: [{ port: 6379 }, { port: 8080 }]
    {{- else }}
    {{- with .Values.networkPolicy.clients }}
    - from: {{ toJson . }}
      ports: [{ port: 6379 }]
    {{- end }}
    {{- with .Values.networkPolicy.monitoring }}
    - from: {{ toJson . }}
      ports: [{ port: 8080 }]
    {{- end }}
    {{- end }}
{{- end }}
