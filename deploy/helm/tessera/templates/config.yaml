apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tessera.configName" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
  # Argo CD then removes it only when the rollout that replaces it is over.
  annotations: { argocd.argoproj.io/sync-options: PruneLast=true }
data: {{- include "tessera.files" . }}

{{- /* A pod that a rollout has not reached needs its ConfigMap to start again, so that stays in the release until a later upgrade. */}}
{{- $mounted := list }}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
{{- if eq (get .metadata "generateName") (printf "%s-" (include "tessera.name" $)) }}
{{- range .spec.volumes }}{{ if eq .name "config" }}{{ $mounted = append $mounted .configMap.name }}{{ end }}{{ end }}
{{- end }}
{{- end }}
{{- range without (uniq $mounted) (include "tessera.configName" .) }}
{{- with lookup "v1" "ConfigMap" $.Release.Namespace . }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{ pick .metadata "name" "namespace" "labels" | toJson }}
data: {{ toJson .data }}
{{- end }}
{{- end }}

{{- /* The name follows the content, so a pod only ever sees the files that were made for its limits, image and volumes. */}}
{{- define "tessera.configName" -}}
{{ include "tessera.name" . }}-{{ include "tessera.files" . | sha256sum | trunc 10 }}
{{- end }}

{{- define "tessera.files" }}
{{- $name := include "tessera.name" . }}
{{- $domain := include "tessera.domain" . }}
{{- $values := .Values }}
  tessera.conf: |
    dir /data
    appendonly yes
    cores {{ $values.cores }}
    http-port 8080
    requirepass-file /secrets/auth/{{ $values.auth.passwordKey }}
    requirepass-second-file /secrets/auth/{{ $values.auth.secondPasswordKey }}
    {{- if $values.tls.existingSecret }}
    port 0
    tls-port 6379
    tls-cert-file /secrets/tls/tls.crt
    tls-key-file /secrets/tls/tls.key
    tls-ca-cert-file /secrets/tls/ca.crt
    tls-auth-clients {{ ternary "yes" "no" $values.tls.requireClientCertificates }}
    tls-http {{ ternary "no" "yes" $values.tls.requireClientCertificates }}
    tls-replication yes
    tls-cluster yes
    tls-auto-reload-interval 10
    {{- else }}
    port 6379
    {{- end }}
    {{- if eq $values.mode "group" }}
    {{- range until (int $values.group.members) }}
    group {{ $name }}-{{ . }}.{{ $domain }}:6379
    {{- end }}
    group-present-as-primary {{ ternary "yes" "no" (dig "presentAsPrimary" true $values.group) }}
    {{- else if eq $values.mode "cluster" }}
    cluster-enabled yes
    {{- if not $values.tls.existingSecret }}
    # The NetworkPolicy guards the bus.
    cluster-bus-port-protected-mode no
    {{- end }}
    cluster-seeds {{ $domain }}:6379
    cluster-primaries {{ $values.cluster.primaries }}
    cluster-replicas {{ $values.cluster.replicas }}
    cluster-forward {{ ternary "yes" "no" $values.cluster.forward }}
    cluster-preferred-endpoint-type {{ if $values.tls.existingSecret }}hostname{{ else }}ip{{ end }}
    cluster-node-timeout 5000
    masterauth-file /secrets/auth/{{ $values.auth.passwordKey }}
    {{- if gt (int $values.cluster.replicas) 0 }}
    sync-replication yes
    shutdown-on-sigterm failover
    {{- end }}
    {{- end }}
    {{- with $values.archive }}
    {{- if .url }}
    archive-url {{ .url | quote }}
    archive-endpoint {{ .endpoint | quote }}
    archive-region {{ .region | quote }}
    archive-retention {{ .retention }}
    archive-restore-if-empty {{ ternary "yes" "no" .restoreIfEmpty }}
    {{- if .keySecret }}
    archive-key-file /secrets/archive/key
    {{- end }}
    {{- end }}
    {{- end }}
    {{- range $user, $_ := include "tessera.users" . | fromJson }}
    {{- $files := printf "/secrets/users/%s" $user }}
    user {{ $user }} on {{ regexReplaceAll `\s*\n\s*` (trim .rules) " " }}
    user-password-file {{ $user }} {{ $files }}/{{ .passwordKey }} {{ $files }}/second-{{ .passwordKey }}
    {{- end }}
    {{- range include "tessera.settings" . | fromJsonArray }}
    {{ first . }} {{ last . | default "\"\"" }}
    {{- end }}
  start.sh: |
    set -- /etc/tessera/tessera.conf
    {{- if eq $values.mode "group" }}
    set -- "$@" --replica-announce-ip "$POD_NAME.{{ $domain }}" --availability-zone "$ZONE"
    # Each node of a cluster has other keys, and a group would keep those of only one.
    if [ -e /data/nodes.conf ] && [ ! -e /data/group-6379.json ]; then
      echo 'This volume belongs to a cluster: install with mode=cluster, or under another name' >&2
      exit 1
    fi
    # Pods 3 and 4 are members only while they run, so the group's size follows the StatefulSet's.
    [ "${POD_NAME##*-}" -lt 3 ] || set -- "$@" --group-transient yes
    # Pod 0 may still be a single server. The rollout reaches it only when the others are ready, so it has to found the group as it runs.
    first="timeout 30 sh /etc/tessera/cli.sh redis-cli -h {{ $name }}-0.{{ $domain }}"
    [ "$POD_NAME" != {{ $name }}-1 ] || while sleep 2 && [ ! -e /data/group-6379.json ]; do
      [ "$($first PING 2>&1)" != PONG ] || $first CONFIG SET group "$(sed -n 's/^group //p' /etc/tessera/tessera.conf | tr '\n' ' ')"
    done &
    {{- else if eq $values.mode "cluster" }}
    # Where Kubernetes does not tell pods their zones, a primary and its replicas are at least kept on different hosts.
    set -- "$@" --cluster-announce-hostname "$POD_NAME.{{ $domain }}" --availability-zone "${ZONE:-$NODE_NAME}"
    {{- end }}
    {{- if $values.witness }}
    [ "$POD_NAME" != {{ $name }}-0 ] || set -- "$@" --witness yes
    {{- end }}
    exec tessera "$@"
  cli.sh: |
    # Runs `tessera WORDS`, or with `redis-cli` as the first word that program, with this release's password and certificates.
    REDISCLI_AUTH=$(cat /secrets/auth/{{ $values.auth.passwordKey }})
    export REDISCLI_AUTH XDG_STATE_HOME=/tmp
    tls='{{ if $values.tls.existingSecret }}--tls --cacert /secrets/tls/ca.crt --cert /secrets/tls/tls.crt --key /secrets/tls/tls.key{{ end }}'
    if [ "$1" = redis-cli ]; then shift; exec redis-cli $tls "$@"; fi
    exec tessera "$@" $tls${tls:+ --sni $POD_NAME.{{ $domain }}}
  hooks.json: |
    {{ dict "scheme" (include "tessera.httpScheme" .) "port" 8080 | toJson }}
  hooks.mjs: |
    {{- .Files.Get "files/hooks.mjs" | nindent 4 }}
{{- end }}
