{{- if eq (toString .Values.enabled) "false" }}
{{- fail (printf "enabled is false, but only a parent chart can omit this one: add `condition: %s.enabled` to its dependency" .Chart.Name) }}
{{- end }}
{{- range $role := list "controller" "broker" }}
{{- $of := dict "root" $ "role" $role }}
{{- $name := include "weir.roleName" $of }}
{{- $node := get $.Values $role }}
{{- $tls := $.Values.tls }}
{{- $scheme := ternary "HTTPS" "HTTP" $tls.enabled }}
{{- $stop := dict "role" $role "delay" (int $node.stopDelaySeconds) "wait" (dig "healthWaitSeconds" 60 $node | int) }}
{{- $stopWait := add $stop.delay $stop.wait }}
{{- /* The preflight Job repeats this check, because `lookup` finds nothing under `helm template`. */}}
{{- if eq $role "controller" }}
{{- $installed := 0 }}
{{- range dig "spec" "template" "spec" "containers" list (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name) }}
{{- range .env }}{{ if eq .name "WEIR_CONTROLLERS" }}{{ $installed = len (splitList "," .value) }}{{ end }}{{ end }}
{{- end }}
{{- if and $installed (ne $installed (int $node.replicas)) }}
{{- fail (printf "controller.replicas is %d, but the quorum has %d controllers and the chart cannot resize it" (int $node.replicas) $installed) }}
{{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "weir.labels" $of | nindent 4 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ $node.replicas }}
  # A pod's ordinal is its node id, and controller ids start at 1.
  ordinals:
    start: 1
  # No controller is ready until the others run, so starting the pods one by one would never finish.
  podManagementPolicy: Parallel
  # With OnDelete, the rollout Deployment replaces the pods.
  updateStrategy:
    type: {{ include "weir.updateStrategy" $ }}
  selector:
    matchLabels: {{- include "weir.selector" $of | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "weir.selector" $of | nindent 8 }}
        {{- with $node.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with $node.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      {{- include "weir.podDefaults" $ | nindent 6 }}
      terminationGracePeriodSeconds: {{ add $stopWait $node.shutdownSeconds }}
      {{- range $field := list "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName" }}
      {{- with get $node $field }}
      {{ $field }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      affinity:
        podAntiAffinity:
          {{- if eq $node.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "weir.selector" $of | nindent 18 }}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels: {{- include "weir.selector" $of | nindent 20 }}
            {{- end }}
      {{- if eq $role "broker" }}
      # If this field were removed, the API server would restore it from its deprecated copy, serviceAccount.
      serviceAccountName: {{ if ($.Values.bucket).serviceAccountName }}{{ quote $.Values.bucket.serviceAccountName }}{{ else if $node.rackLabel }}{{ include "weir.name" $ }}-rack{{ else }}default{{ end }}
      {{- end }}
      {{- with $node.rackLabel }}
      initContainers:
        - name: rack
          {{- include "weir.containerDefaults" $ | nindent 10 }}
          command: [node, /etc/weir/tool/rack.mjs]
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: RACK_LABEL, value: {{ quote . }} }
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{- toYaml $node.resources | nindent 12 }}
          volumeMounts:
            - { name: rack, mountPath: /etc/weir/rack }
            - { name: rack-tool, mountPath: /etc/weir/tool, readOnly: true }
            - { name: rack-account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
      {{- end }}
      containers:
        - name: {{ $role }}
          {{- include "weir.containerDefaults" $ | nindent 10 }}
          {{- if $node.maintenance }}
          command: {{ include "weir.idleCommand" $ }}
          {{- else }}
          args: [{{ $role }}{{ if $node.rackLabel }}, --config, /etc/weir/rack/rack.json{{ end }}]
          {{- end }}
          env: {{- include "weir.environment" $of | nindent 12 }}
          ports:
            - { name: grpc, containerPort: {{ include "weir.grpcPort" $of }} }
            - { name: http, containerPort: 7301 }
            {{- if eq $role "broker" }}
            - { name: kafka, containerPort: 9092 }
            {{- if ($.Values.schemaRegistry).enabled }}
            - { name: schema-registry, containerPort: 8081 }
            {{- end }}
            {{- if ($.Values.external).host }}
            - { name: external, containerPort: 9094 }
            {{- end }}
            {{- end }}
          {{- if not $node.maintenance }}
          # /live passes during log recovery and without a quorum, so neither causes a restart. A node that fails it
          # has hung, so these probes have a short grace period, which cuts the preStop command short.
          startupProbe:
            httpGet: { path: /live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
            terminationGracePeriodSeconds: 5
          livenessProbe:
            httpGet: { path: /live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 5
          {{- end }}
          readinessProbe:
            httpGet: { path: /health, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          {{- if and $stopWait (not $node.maintenance) }}
          # A node is ready before it is in sync and connected to all others, so readiness cannot pace evictions.
          lifecycle:
            preStop:
              exec:
                command: [sh, -c, {{ include "weir.preStop" $stop | quote }}]
          {{- end }}
          resources: {{- toYaml $node.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/weir }
            {{- if $tls.enabled }}
            {{- include "weir.tlsMounts" $ | nindent 12 }}
            - { name: client, mountPath: /etc/weir/client, readOnly: true }
            {{- end }}
            {{- if $node.rackLabel }}
            - { name: rack, mountPath: /etc/weir/rack, readOnly: true }
            {{- end }}
            {{- with $node.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      {{- if or $tls.enabled $node.rackLabel $node.extraVolumes }}
      volumes:
        {{- if $tls.enabled }}
        {{- include "weir.tlsVolumes" $of | nindent 8 }}
        - { name: client, configMap: { name: {{ $name }}-client } }
        {{- end }}
        {{- if $node.rackLabel }}
        - { name: rack, emptyDir: {} }
        - { name: rack-tool, configMap: { name: {{ include "weir.name" $ }}-rack } }
        # Only the init container gets a token.
        - name: rack-account
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
        {{- end }}
        {{- with $node.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $node.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $node.storage.size }}
{{- end }}
