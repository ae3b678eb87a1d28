{{/* What the StatefulSet's annotations record, so that a later change can be checked. */}}
{{- define "tessera.shape" -}}
mode: {{ .Values.mode }}
pods: {{ include "tessera.podCount" . | quote }}
witness: {{ .Values.witness | quote }}
tls: {{ ne .Values.tls.existingSecret "" | quote }}
transient: {{ gt (int .Values.group.members) 3 | quote }}
primaries: {{ .Values.cluster.primaries | quote }}
replicas: {{ .Values.cluster.replicas | quote }}
{{- end }}

{{/* Refuses upgrades that would take data or votes away, or stop halfway. Without `lookup`, files/preflight.mjs does. */}}
{{- define "tessera.checkChanges" -}}
{{- $wanted := include "tessera.shape" . | fromYaml }}
{{- $refusals := include "tessera.refusals" . | fromYaml }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "tessera.name" .) }}
  {{- $was := dict }}
  {{- range $key, $value := .metadata.annotations }}{{ $_ := set $was (trimPrefix "tessera/" $key) $value }}{{ end }}
  {{- $replicas := int .spec.replicas }}
  {{- $isCluster := eq $wanted.mode "cluster" }}
  {{- $becomesGroup := and (eq $was.mode "single") (eq $wanted.mode "group") }}
  {{- if and (ne $was.mode $wanted.mode) (not $becomesGroup) }}{{ fail (printf $refusals.mode $was.mode) }}{{ end }}
  {{- if and (ne $was.witness $wanted.witness) (or $isCluster $becomesGroup) }}{{ fail $refusals.witness }}{{ end }}
  {{- if and (ne $was.tls $wanted.tls) (ne $wanted.mode "single") $replicas }}{{ fail $refusals.tls }}{{ end }}
  {{- $changesBoth := and $was.primaries (ne (get $was "primaries") $wanted.primaries) (ne (get $was "replicas") $wanted.replicas) }}
  {{- if and $changesBoth (eq $replicas (int $was.pods)) }}{{ fail $refusals.shape }}{{ end }}
  {{- if and $isCluster $replicas (ne $replicas (int $wanted.pods)) }}
    {{- fail (include "tessera.scaling" (dict "root" $ "from" $replicas "to" (int $wanted.pods) "primaries" $was.primaries)) }}
  {{- end }}
  {{- if gt ($replicas | default (int $was.pods)) (int $wanted.pods) }}
    {{- if $isCluster }}{{ fail $refusals.slots }}{{ end }}
    {{- if not (and $replicas (eq (get $was "transient") "true")) }}{{ fail $refusals.members }}{{ end }}
  {{- end }}
  {{- /* Volumes come last, since the steps that grow them remove the StatefulSet which all checks read. */}}
  {{- $persistence := $.Values.persistence }}
  {{- if eq (empty .spec.volumeClaimTemplates) $persistence.enabled }}{{ fail $refusals.storage }}{{ end }}
  {{- range .spec.volumeClaimTemplates }}
    {{- if ne (get .spec "storageClassName") $persistence.storageClass }}{{ fail $refusals.storage }}{{ end }}
    {{- $size := .spec.resources.requests.storage }}
    {{- $growth := sub (include "tessera.quantity" $persistence.size) (include "tessera.quantity" $size) }}
    {{- if gt $growth 0 }}{{ fail $refusals.grow }}{{ else if lt $growth 0 }}{{ fail (printf $refusals.shrink $size) }}{{ end }}
  {{- end }}
{{- end }}
{{- /* A new release goes on with the volumes that one of the same name has left. */}}
{{- if and .Release.IsInstall .Values.persistence.enabled }}
  {{- range until (int $wanted.pods) }}
    {{- with lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" (include "tessera.name" $) .) }}
      {{- $size := .spec.resources.requests.storage }}
      {{- if gt (sub (include "tessera.quantity" $.Values.persistence.size) (include "tessera.quantity" $size)) 0 }}
        {{- fail (printf "the volume %s exists, and is smaller: install with persistence.size=%s, and grow it by an upgrade" .metadata.name $size) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Why a change is refused, and what to do. %s stands for the present value. */}}
{{- define "tessera.refusals" -}}
{{- $name := include "tessera.name" . }}
{{- $in := printf "-n %s" .Release.Namespace }}
{{- $pods := include "tessera.podCount" . -}}
mode: 'the mode cannot change from %s to {{ .Values.mode }}: install a second release, and restore a backup into it'
witness: witness cannot change in a cluster, or in the upgrade that makes a group of one server
members: these pods would not leave the group as they stop. Upgrade with group.members=5 first, and with 3 when all five run
password: 'the user %s has moved to another Secret or entry, so a retired password could come back: upgrade with the former values and the present Secret'
shape: cluster.primaries and cluster.replicas cannot change together. Change one after the other
storage: 'persistence.enabled and persistence.storageClass cannot change: install a second release, and restore a backup into it'
shrink: 'volumes cannot shrink: upgrade with persistence.size=%s'
tls: |-
  pods with and without TLS cannot reach each other. Stop all first, and try again:
    kubectl scale {{ $in }} statefulset/{{ $name }} --replicas 0
slots: |-
  the pods from {{ $name }}-{{ $pods }} on may own slots. Remove them while all pods run, delete their volumes, and try again:
    {{ include "tessera.rolesAdvice" . }}
    {{ include "tessera.cli" . }} cluster remove localhost:6379 {{ $name }}-{{ $pods }}.{{ $name }}-pods:6379 ...
    kubectl scale {{ $in }} statefulset/{{ $name }} --replicas {{ $pods }}
grow: |-
  a StatefulSet cannot grow its volumes. Run this, which stops no pod, and try again:
    # A claim that is Pending has no data, and cannot grow: delete it first.
    kubectl get {{ $in }} pvc -o name -l app.kubernetes.io/name=tessera,app.kubernetes.io/instance={{ .Release.Name }} |
    xargs kubectl patch {{ $in }} -p '{"spec":{"resources":{"requests":{"storage":"{{ .Values.persistence.size }}"}}}}' &&
    kubectl delete {{ $in }} statefulset/{{ $name }} --cascade=orphan
{{- end }}

{{/* Rollouts change roles, and `cluster remove` promotes no replica. */}}
{{- define "tessera.rolesAdvice" -}}
# First check with "cluster status" that {{ .Values.cluster.primaries }} of the pods that stay are primaries. CLUSTER FAILOVER promotes a replica.
{{- end }}

{{/* The commands that take a cluster from one number of pods to another. `primaries` is the present number, which earlier charts left out. */}}
{{- define "tessera.scaling" -}}
{{- $name := include "tessera.name" .root }}
{{- $cli := include "tessera.cli" .root }}
{{- $in := printf "-n %s" .root.Release.Namespace }}
{{- $cluster := .root.Values.cluster }}
{{- $shard := add1 $cluster.replicas }}
{{- $newPrimaries := ternary (div (sub .to .from) $shard) 0 (eq (mod (sub .to .from) $shard) 0) }}
{{- with .primaries }}{{ $newPrimaries = sub $cluster.primaries . }}{{ end -}}
the cluster has {{ .from }} pods and the values ask for {{ .to }}, so slots have to move. Run this, and repeat the upgrade:
{{- if gt .to .from }}
  kubectl scale {{ $in }} statefulset/{{ $name }} --replicas {{ .to }}
  kubectl rollout status {{ $in }} statefulset/{{ $name }}
  {{ $cli }} cluster add localhost:6379
  {{- range $i, $pod := untilStep .from .to 1 }}{{ if ge $i $newPrimaries }} --replica{{ end }} {{ $name }}-{{ $pod }}.{{ $name }}-pods:6379{{ end }}
{{- else }}
  {{ include "tessera.rolesAdvice" .root }}
  {{ $cli }} cluster remove localhost:6379{{ range untilStep .to .from 1 }} {{ $name }}-{{ . }}.{{ $name }}-pods:6379{{ end }}
  kubectl scale {{ $in }} statefulset/{{ $name }} --replicas {{ .to }}
  {{- if .root.Values.persistence.enabled }}
  kubectl delete {{ $in }} pvc{{ range untilStep .to .from 1 }} data-{{ $name }}-{{ . }}{{ end }}
  {{- end }}
{{- end }}
  {{ $cli }} cluster rebalance localhost:6379
{{- end }}
