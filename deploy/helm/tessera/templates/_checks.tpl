{{/* Refuses values that contradict each other, and upgrades that would take data or votes away. */}}
{{- define "tessera.checks" -}}
{{- $values := .Values }}
{{- if and $values.witness (eq $values.mode "single") }}{{ fail "witness needs mode group or cluster" }}{{ end }}
{{- if and $values.tls.requireClientCertificates (not $values.tls.existingSecret) }}{{ fail "tls.requireClientCertificates needs tls.existingSecret" }}{{ end }}
{{- if and $values.archive.restoreIfEmpty (or (not $values.archive.url) (eq $values.mode "cluster")) }}{{ fail "archive.restoreIfEmpty needs archive.url, and mode single or group" }}{{ end }}
{{- if and (eq $values.mode "cluster") (lt (int $values.cluster.primaries) 3) (gt (int $values.cluster.replicas) 0) (not $values.witness) }}
{{- fail "a cluster with fewer than three primaries needs witness=true, or no replica could be elected" }}
{{- end }}
{{- range list "port" "tls-port" "http-port" "dir" "group" "witness" "cluster-enabled" "cluster-seeds" "requirepass" "masterauth" "daemonize" }}
{{- if hasKey $values.config . }}{{ fail (printf "config.%s cannot be set, since the chart decides it" .) }}{{ end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "tessera.name" .) }}
{{- $was := .metadata.annotations }}
{{- if ne (get $was "tessera/mode") $values.mode }}
{{- fail (printf "the mode cannot change from %s to %s: install a second release, and restore a backup into it" (get $was "tessera/mode") $values.mode) }}
{{- end }}
{{- if and (eq $values.mode "cluster") (ne (get $was "tessera/witness") (toString $values.witness)) }}{{ fail "witness cannot change in a cluster" }}{{ end }}
{{- if ne (get $was "tessera/tls") (toString (ne $values.tls.existingSecret "")) }}
{{- if and (ne $values.mode "single") (gt (int .spec.replicas) 0) }}
{{- fail (printf "pods with and without TLS cannot reach each other. Stop all first, and repeat the upgrade:\n  kubectl scale -n %s statefulset/%s --replicas 0" $.Release.Namespace .metadata.name) }}
{{- end }}
{{- end }}
{{- if and (eq $values.mode "group") (ne (get $was "tessera/pods") (include "tessera.podCount" $)) }}
{{- fail "group.members cannot change: install a second release, and restore a backup into it" }}
{{- end }}
{{- if and (eq $values.mode "cluster") (gt (int .spec.replicas) 0) (ne (int .spec.replicas) (include "tessera.podCount" $ | int)) }}
{{- fail (include "tessera.scaling" (dict "root" $ "from" (int .spec.replicas) "to" (include "tessera.podCount" $ | int))) }}
{{- end }}
{{- end }}
{{- end }}

{{/* The commands that take a cluster from one number of pods to another. */}}
{{- define "tessera.scaling" -}}
{{- $name := include "tessera.name" .root }}
{{- $cli := include "tessera.cli" .root }}
{{- $in := printf "-n %s" .root.Release.Namespace }}
{{- $shard := add1 .root.Values.cluster.replicas | int -}}
the cluster has {{ .from }} pods and the values ask for {{ .to }}, so slots have to move. Run this, and repeat the upgrade:
{{- if gt .to .from }}
  kubectl scale {{ $in }} statefulset/{{ $name }} --replicas {{ .to }}
  kubectl rollout status {{ $in }} statefulset/{{ $name }}
  {{ $cli }} cluster add localhost:6379
  {{- range $i, $pod := untilStep .from .to 1 }}{{ if or (mod $i $shard) (mod (sub $.to $.from) $shard) }} --replica{{ end }} {{ $name }}-{{ $pod }}.{{ $name }}-pods:6379{{ end }}
{{- else }}
  {{ $cli }} cluster remove localhost:6379{{ range untilStep .to .from 1 }} {{ $name }}-{{ . }}.{{ $name }}-pods:6379{{ end }}
  kubectl scale {{ $in }} statefulset/{{ $name }} --replicas {{ .to }}
  {{- if .root.Values.persistence.enabled }}
  kubectl delete {{ $in }} pvc{{ range untilStep .to .from 1 }} data-{{ $name }}-{{ . }}{{ end }}
  {{- end }}
{{- end }}
  {{ $cli }} cluster rebalance localhost:6379
{{- end }}
