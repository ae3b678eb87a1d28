{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "tessera.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "tessera.selector" . | nindent 6 }}
      app.kubernetes.io/component: pods
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      scheme: {{ include "tessera.httpScheme" . }}
      {{- with include "tessera.metricsSecret" . }}
      basicAuth:
        username: { name: {{ quote . }}, key: username }
        password: { name: {{ quote . }}, key: password }
      {{- else }}
      authorization:
        credentials: { name: {{ include "tessera.secret" . | quote }}, key: {{ .Values.auth.passwordKey | quote }} }
      {{- end }}
      {{- if eq (include "tessera.httpScheme" .) "https" }}
      tlsConfig:
        serverName: {{ include "tessera.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
        ca:
          secret: { name: {{ .Values.tls.existingSecret | quote }}, key: ca.crt }
      {{- end }}
      # A pod keeps its name when its address changes.
      relabelings:
        - { sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance }
{{- end }}
