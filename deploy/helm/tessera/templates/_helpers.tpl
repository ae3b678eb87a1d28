{{/* The name of the StatefulSet and the Service. It leaves room for the suffixes that Kubernetes adds. */}}
{{- define "tessera.name" -}}
{{- $name := ternary .Release.Name (printf "%s-tessera" .Release.Name) (contains "tessera" .Release.Name) -}}
{{ ternary $name (printf "%s-%s" (trunc 41 $name) (sha256sum $name | trunc 8)) (le (len $name) 50) }}
{{- end }}

{{/* The name that stands for all pods. Each pod's own name is below it. */}}
{{- define "tessera.domain" -}}
{{ include "tessera.name" . }}-pods.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "tessera.selector" -}}
app.kubernetes.io/name: tessera
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "tessera.labels" -}}
{{ include "tessera.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "tessera.secret" -}}
{{ .Values.auth.existingSecret | default (include "tessera.name" .) }}
{{- end }}

{{- define "tessera.podCount" -}}
{{- if eq .Values.mode "single" }}1
{{- else if eq .Values.mode "group" }}{{ .Values.group.members }}
{{- else }}{{ add (mul .Values.cluster.primaries (add1 .Values.cluster.replicas)) (ternary 1 0 .Values.witness) }}
{{- end }}
{{- end }}

{{- define "tessera.httpScheme" -}}
{{ if and .Values.tls.existingSecret (not .Values.tls.requireClientCertificates) }}https{{ else }}http{{ end }}
{{- end }}

{{/* The command `tessera` in pod 0, and the options with which it reaches the pods. */}}
{{- define "tessera.cli" -}}
kubectl exec -n {{ .Release.Namespace }} {{ include "tessera.name" . }}-0 -- sh /etc/tessera/cli.sh
{{- end }}

{{/* Not empty if `lookup` reaches an API server, from which even an empty list has some fields. */}}
{{- define "tessera.canLookUp" -}}
{{ if lookup "v1" "ServiceAccount" .Release.Namespace "" }}true{{ end }}
{{- end }}

{{/* What all pods of the chart have in common, and what all containers have. */}}
{{- define "tessera.pod" -}}
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "tessera.container" -}}
{{- $tag := ternary (toJson .Values.image.tag) .Values.image.tag (kindIs "float64" .Values.image.tag) -}}
image: {{ printf "%s:%v" .Values.image.repository ($tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* A size of cluster.conf in MiB. */}}
{{- define "tessera.mebibytes" -}}
{{- $size := ternary . (toJson .) (kindIs "string" .) | lower }}
{{- $units := dict "k" 1e3 "m" 1e6 "g" 1e9 "kb" 1024 "mb" 1048576 "gb" 1073741824 }}
{{- divf (mulf (regexFind "[0-9]+" $size) (get $units (regexFind "[a-z]+" $size) | default 1)) 1048576 | floor | int }}
{{- end }}

{{/* A quantity of Kubernetes in MiB. The API server may give it back in another unit. */}}
{{- define "tessera.quantity" -}}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- divf (mulf (regexFind "^[0-9.]+" .) (get $units (regexFind "[A-Za-z]+$" .))) 1048576 | floor | int }}
{{- end }}

{{/* The memory limit in MiB. */}}
{{- define "tessera.limit" -}}
{{ include "tessera.quantity" .Values.resources.limits.memory }}
{{- end }}

{{/* maxmemory in MiB. The process takes 160, 40 for each thread, and the archive's buffer. */}}
{{- define "tessera.maxmemory" -}}
{{- $limitMiB := include "tessera.limit" . | int }}
{{- $bufferMiB := include "tessera.mebibytes" (get .Values.config "archive-buffer-size" | default "256mb") | int }}
{{- $cores := int .Values.cores }}
{{- $ownMiB := add 160 (mul 40 (ternary (mul 2 $cores) $cores (ge $cores 4))) (ternary $bufferMiB 0 (ne .Values.archive.url "")) }}
{{- if lt $limitMiB (add $ownMiB 48) }}
{{- fail (printf "resources.limits.memory has to be at least %dMi, since with cores=%d the process itself may take %dMi" (add $ownMiB 48) $cores $ownMiB) }}
{{- end }}
{{- div (mul (sub $limitMiB $ownMiB) .Values.maxmemoryPercent) 100 }}
{{- end }}

{{/* maxmemory and the directives of `config`, as a JSON list of names and values. YAML reads yes and no as booleans, and large integers as floats. */}}
{{- define "tessera.settings" -}}
{{- $settings := list }}
{{- $config := dict "maxmemory" (printf "%smb" (include "tessera.maxmemory" .)) }}
{{- range $name, $given := .Values.config }}{{ if not (kindIs "invalid" $given) }}{{ $_ := set $config $name $given }}{{ end }}{{ end }}
{{- range $name, $given := $config }}
{{- range $value := ternary $given (list $given) (kindIs "slice" $given) }}
{{- $text := toString $value }}
{{- if kindIs "bool" $value }}{{ $text = ternary "yes" "no" $value }}{{ else if kindIs "float64" $value }}{{ $text = toJson $value }}{{ end }}
{{- $settings = append $settings (list $name $text) }}
{{- end }}
{{- end }}
{{- toJson $settings }}
{{- end }}
