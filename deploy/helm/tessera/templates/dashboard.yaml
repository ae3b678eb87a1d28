{{- /* Grafana takes each uid and title only once, so each release has its own. */}}
{{- if (.Values.dashboard).enabled }}
{{- $name := include "tessera.name" . }}
{{- $title := printf "Tessera %s/%s" .Release.Namespace .Release.Name }}
{{- $dashboard := .Files.Get "files/dashboard.json" | fromJson }}
{{- $_ := set $dashboard "title" $title }}
{{- $_ := set $dashboard "uid" (printf "tessera-%s" (sha256sum $title | trunc 12)) }}
{{- $chosen := dict "namespace" .Release.Namespace "job" (printf "%s-pods" $name) }}
{{- range $variable := $dashboard.templating.list }}
{{- with get $chosen .name }}{{ $_ := set $variable "current" (dict "text" . "value" .) }}{{ end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
    {{- .Values.dashboard.labels | default (dict "grafana_dashboard" "1") | toYaml | nindent 4 }}
data:
  {{ $dashboard.uid }}.json: {{ toJson $dashboard | quote }}
{{- end }}
