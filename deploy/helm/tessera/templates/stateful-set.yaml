{{- include "tessera.checks" . }}
{{- include "tessera.checkChanges" . }}
{{- $users := include "tessera.users" . | fromJson }}
{{- $name := include "tessera.name" . }}
{{- $values := .Values }}
{{- $scheme := include "tessera.httpScheme" . | upper -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
  annotations:
    {{- range $fact, $value := include "tessera.shape" . | fromYaml }}
    tessera/{{ $fact }}: {{ quote $value }}
    {{- end }}
spec:
  replicas: {{ include "tessera.podCount" . }}
  serviceName: {{ $name }}-pods
  # All pods start at once, since none is ready alone. A rollout still takes one at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "tessera.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "tessera.labels" . | nindent 8 }}
        {{- with $values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        tessera/password-sources: {{ include "tessera.passwordSources" . | quote }}
        {{- with $values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ $values.terminationGracePeriodSeconds | int }}
      {{- include "tessera.pod" . | nindent 6 }}
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "tessera.selector" . | fromYaml)) }}
      {{- $kind := printf "%sDuringSchedulingIgnoredDuringExecution" $values.spread.hosts }}
      {{- $term := ternary $apart (dict "weight" 100 "podAffinityTerm" $apart) (eq $values.spread.hosts "required") }}
      {{- $rule := dict $kind (append (dig "podAntiAffinity" $kind list $values.affinity) $term) }}
      affinity: {{- merge (dict "podAntiAffinity" $rule) (deepCopy $values.affinity) | toYaml | nindent 8 }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq $values.spread.zones "required") }}
          labelSelector:
            matchLabels: {{- include "tessera.selector" . | nindent 14 }}
      containers:
        - name: tessera
          {{- include "tessera.container" . | nindent 10 }}
          command: [sh, /etc/tessera/start.sh]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: ZONE, valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } }
            {{- with $values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with $values.archive.credentialsSecret }}
          envFrom:
            - secretRef: { name: {{ . | quote }} }
          {{- end }}
          ports:
            - { name: redis, containerPort: 6379 }
            - { name: http, containerPort: 8080 }
            {{- if eq $values.mode "cluster" }}
            - { name: bus, containerPort: 16379 }
            {{- end }}
          startupProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 300
            terminationGracePeriodSeconds: 120
          # A node that loads or saves passes this probe. One that fails it does not get the pod's long grace period.
          livenessProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
            terminationGracePeriodSeconds: 120
          # A member of a group serves clients while it catches up, so it is ready then, and the hook below holds the rollout back.
          # The threshold outlasts an election, during which commands wait.
          readinessProbe:
            httpGet: { path: /health/{{ ternary "in-sync" "ready" (eq $values.mode "cluster") }}, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 4
          lifecycle:
            preStop:
              exec:
                command: [node, /etc/tessera/hooks.mjs]
          resources: {{- toYaml $values.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: config, mountPath: /etc/tessera, readOnly: true }
            - { name: auth, mountPath: /secrets/auth, readOnly: true }
            {{- if $values.tls.existingSecret }}
            - { name: tls, mountPath: /secrets/tls, readOnly: true }
            {{- end }}
            {{- if $values.archive.keySecret }}
            - { name: archive, mountPath: /secrets/archive, readOnly: true }
            {{- end }}
            {{- range $user, $_ := $users }}
            - { name: user-{{ sha256sum $user | trunc 8 }}, mountPath: /secrets/users/{{ $user }}, readOnly: true }
            {{- end }}
            {{- with $values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: config, configMap: { name: {{ include "tessera.configName" . }} } }
        {{- range $volume, $secret := dict "auth" (include "tessera.secret" .) "tls" $values.tls.existingSecret "archive" $values.archive.keySecret }}
        {{- if $secret }}
        - { name: {{ $volume }}, secret: { secretName: {{ $secret | quote }}, defaultMode: 288 } }
        {{- end }}
        {{- end }}
        {{- range $user, $_ := $users }}
        - { name: user-{{ sha256sum $user | trunc 8 }}, secret: { secretName: {{ .existingSecret | quote }}, defaultMode: 288 } }
        {{- end }}
        {{- if not $values.persistence.enabled }}
        - { name: data, emptyDir: {} }
        {{- end }}
        {{- with $values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  {{- if $values.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $values.persistence.size }}
  {{- end }}
