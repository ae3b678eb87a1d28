{{- /* The rules of files/alerts.yml, limited to this release. The chart knows which pods there should be, so it needs no history to miss them. */}}
{{- if (.Values.alerts).enabled }}
{{- $name := include "tessera.name" . }}
{{- $own := printf "namespace=%q,job=\"%s-pods\"" .Release.Namespace $name }}
{{- $spec := .Files.Get "files/alerts.yml" | fromYaml }}
{{- $exact := dict "TesseraDown" "up == 0" "TesseraGone" "absent(up)" }}
{{- range $spec.groups }}
{{- range .rules }}
{{- $expr := get $exact .alert | default .expr }}
{{- $_ := set . "expr" (regexReplaceAll `\b(up|(redis|tessera)_\w+)\b` $expr (printf "${1}{%s}" $own) | replace "}{" ",") }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
    {{- with .Values.alerts.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  groups: {{- toYaml $spec.groups | nindent 4 }}
    - name: tessera-release
      rules:
        - alert: TesseraPodsMissing
          expr: count by (namespace, job) (up{ {{- $own -}} }) < {{ include "tessera.podCount" . }}
          for: 10m
          labels: { severity: warning }
          annotations: { summary: 'Some pods of {{ $name }} do not run.' }
{{- end }}
