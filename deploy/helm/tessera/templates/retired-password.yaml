{{- /*
Keeps a rollback that has no Job from bringing the generated password back. A revision with another password leaves this ConfigMap, and the
rollback begins by creating one of the same name, which the API server then refuses. An upgrade to the generated password removes it.
*/}}
{{- $policies := dict "post-upgrade,post-rollback" "before-hook-creation" }}
{{- $isRetired := not (include "tessera.hasGeneratedPassword" .) }}
{{- if not $isRetired }}
{{- $policies = dict "pre-install,pre-upgrade" "before-hook-creation,hook-succeeded" }}
{{- if or (include "tessera.isPlainGroup" .) (eq (toString (.Values.preflight).enabled) "false") }}
{{- $_ := set $policies "pre-rollback" "hook-succeeded" }}
{{- end }}
{{- end }}
{{- if include "tessera.canLookUp" . }}
{{- range $hook, $policy := $policies }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tessera.name" $ }}-generated-password-is-retired
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "tessera.labels" $ | nindent 4 }}
  annotations: {{ dict "helm.sh/hook" $hook "helm.sh/hook-delete-policy" $policy | toJson }}
# Server-side apply would replace one that exists, unless that is immutable and has other data.
immutable: true
data: { retired: {{ quote $isRetired }} }
{{- end }}
{{- end }}
