{{/* The Secret of the user for Prometheus; empty if there is no such user. Beside an aclfile the chart cannot make one. */}}
{{- define "tessera.metricsSecret" -}}
{{- if and .Values.serviceMonitor.enabled (or .Values.serviceMonitor.existingSecret (not .Values.config.aclfile)) }}
{{- .Values.serviceMonitor.existingSecret | default (printf "%s-metrics" (include "tessera.name" .)) }}
{{- end }}
{{- end }}

{{/* The users by their names, as JSON. The one for Prometheus lacks SLOWLOG GET, which shows keys and values. */}}
{{- define "tessera.users" -}}
{{- $users := dict }}
{{- range $name, $user := .Values.users }}
{{- if $user }}{{ $_ := set $users $name (merge dict $user (dict "passwordKey" "password")) }}{{ end }}
{{- end }}
{{- with and (not .Values.config.aclfile) (include "tessera.metricsSecret" .) }}
{{- $rules := "+info +slowlog|len +latency|latest +latency|histogram +cluster|info +cluster|slot-stats" }}
{{- $_ := set $users "tessera-metrics" (dict "existingSecret" . "passwordKey" "password" "rules" $rules) }}
{{- end }}
{{- toJson $users }}
{{- end }}

{{/* The Secret and the entries that each user's passwords come from, as JSON. */}}
{{- define "tessera.passwordSources" -}}
{{- $sources := dict "default" (printf "%s/%s,%s" (include "tessera.secret" .) .Values.auth.passwordKey .Values.auth.secondPasswordKey) }}
{{- range $name, $user := include "tessera.users" . | fromJson }}
{{- $_ := set $sources $name (printf "%s/%s" $user.existingSecret $user.passwordKey) }}
{{- end }}
{{- toJson $sources }}
{{- end }}

{{/* Not empty if the passwords of `default` are where the default values have them. */}}
{{- define "tessera.hasGeneratedPassword" -}}
{{ if eq (include "tessera.passwordSources" . | fromJson).default (printf "%s/password,second-password" (include "tessera.name" .)) }}true{{ end }}
{{- end }}

{{/* Not empty for a group that mounts no other Secret. A rollback to it cuts off no data, so it need not wait for a Job. */}}
{{- define "tessera.isPlainGroup" -}}
{{- $mountsOthers := or .Values.tls.existingSecret (include "tessera.users" . | fromJson) }}
{{- if and (eq .Values.mode "group") (include "tessera.hasGeneratedPassword" .) (not $mountsOthers) }}true{{ end }}
{{- end }}

{{/* The Secrets whose passwords the chart generates, as a YAML list. `key` is the entry of the password. */}}
{{- define "tessera.generatedSecrets" -}}
{{- $kept := dict "helm.sh/resource-policy" "keep" }}
{{- $_ := set $kept "argocd.argoproj.io/sync-options" "Prune=false" }}
{{- $_ := set $kept "argocd.argoproj.io/compare-options" "IgnoreExtraneous" }}
{{- if not .Values.auth.existingSecret }}
- metadata: { name: {{ include "tessera.secret" . }}, annotations: {{ toJson $kept }} }
  key: {{ .Values.auth.passwordKey | quote }}
{{- end }}
{{- if and (include "tessera.metricsSecret" .) (not .Values.serviceMonitor.existingSecret) }}
- metadata: { name: {{ include "tessera.metricsSecret" . }}, annotations: {{ toJson $kept }} }
  key: password
  entries: { username: tessera-metrics }
{{- end }}
{{- end }}

{{/* The entries that pods need of the Secrets which the values name, as a YAML list of pairs. */}}
{{- define "tessera.neededEntries" -}}
{{- $values := .Values }}
{{- $pairs := list (list $values.auth.existingSecret $values.auth.passwordKey) (list $values.archive.keySecret "key") }}
{{- range $values.users }}{{ if . }}{{ $pairs = append $pairs (list .existingSecret (.passwordKey | default "password")) }}{{ end }}{{ end }}
{{- range list "tls.crt" "tls.key" "ca.crt" }}{{ $pairs = append $pairs (list $values.tls.existingSecret .) }}{{ end }}
{{- range list "username" "password" }}{{ $pairs = append $pairs (list $values.serviceMonitor.existingSecret .) }}{{ end }}
{{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}{{ $pairs = append $pairs (list $values.archive.credentialsSecret .) }}{{ end }}
{{- range $pairs }}{{ if first . }}
- {{ toJson . }}
{{- end }}{{ end }}
{{- end }}
