{{- /*
Keeps a rollback that has no Job from bringing the generated password back. A revision that retires it owns this ConfigMap. The rollback begins
with a hook of the same name, which the API server then refuses. A Secret that is missing retires nothing, so a misspelled one can be rolled back.
*/}}
{{- $name := printf "%s-generated-password-is-retired" (include "tessera.name" .) }}
{{- $isGenerated := include "tessera.hasGeneratedPassword" . }}
{{- $hasNoJob := or (include "tessera.isPlainGroup" .) (eq (toString (.Values.preflight).enabled) "false") }}
{{- $isHook := and $isGenerated $hasNoJob (include "tessera.canLookUp" .) }}
{{- if or $isHook (include "tessera.retiresGeneratedPassword" .) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
  {{- if $isHook }}
  annotations: { helm.sh/hook: pre-rollback, helm.sh/hook-delete-policy: hook-succeeded }
  {{- end }}
# Server-side apply would replace one that exists, unless that is immutable and has other data.
immutable: true
data: { retired: {{ not $isHook | quote }} }
{{- end }}

{{/* Not empty if the release has had the generated password, and has another now. */}}
{{- define "tessera.retiresGeneratedPassword" -}}
{{- if not (include "tessera.hasGeneratedPassword" .) }}
{{- $name := include "tessera.name" . }}
{{- $hadGenerated := dig "data" "password" "" (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- $named := lookup "v1" "Secret" .Release.Namespace (include "tessera.secret" .) }}
{{- $hasAnother := or (not .Values.auth.existingSecret) (dig "data" .Values.auth.passwordKey "" $named) }}
{{- if or (and $hadGenerated $hasAnother) (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-generated-password-is-retired" $name)) }}true{{ end }}
{{- end }}
{{- end }}
