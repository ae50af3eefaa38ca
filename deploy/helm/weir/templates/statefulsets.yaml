{{- range $role := list "controller" "broker" }}
{{- $of := dict "root" $ "role" $role }}
{{- $name := include "weir.roleName" $of }}
{{- $node := get $.Values $role }}
{{- $tls := $.Values.tls }}
{{- $scheme := ternary "HTTPS" "HTTP" $tls.enabled }}
{{- $stopWait := get $node (ternary "healthWaitSeconds" "stopDelaySeconds" (eq $role "broker")) | int }}
{{- if eq $role "controller" }}
{{- $installed := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name) | int }}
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
      # The variables of a Service could be mistaken for settings, because both can start with WEIR_.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add $stopWait $node.shutdownSeconds }}
      securityContext: {{- toYaml $.Values.podSecurityContext | nindent 8 }}
      {{- with $.Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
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
      containers:
        - name: {{ $role }}
          image: {{ printf "%s:%s" (required "set image.repository to the image that you built from deploy/Dockerfile" $.Values.image.repository) ($.Values.image.tag | default $.Chart.AppVersion) | quote }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args: [{{ $role }}]
          env: {{- include "weir.environment" $of | nindent 12 }}
          ports:
            - { name: grpc, containerPort: {{ include "weir.grpcPort" $of }} }
            - { name: http, containerPort: 7301 }
            {{- if eq $role "broker" }}
            - { name: kafka, containerPort: 9092 }
            {{- end }}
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
          readinessProbe:
            httpGet: { path: /health, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          {{- if $stopWait }}
          # A node is ready before it is in sync and connected to all others, so readiness cannot pace a rolling restart.
          # Neither can minReadySeconds: evictions ignore it, and so do older Kubernetes releases if pods start in parallel.
          lifecycle:
            preStop:
              exec:
                {{- if eq $role "broker" }}
                command: [weir, cluster, health, --wait, {{ $stopWait }}s]
                {{- else }}
                command: [sleep, '{{ $stopWait }}']
                {{- end }}
          {{- end }}
          resources: {{- toYaml $node.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/weir }
            {{- if $tls.enabled }}
            - { name: tls, mountPath: /etc/weir/tls, readOnly: true }
            {{- if eq $role "broker" }}
            - { name: client, mountPath: /etc/weir/client, readOnly: true }
            {{- end }}
            {{- end }}
      {{- if $tls.enabled }}
      volumes:
        - name: tls
          secret:
            secretName: {{ get $tls (printf "%sSecret" $role) | quote }}
            defaultMode: 288 # 0440
        {{- if eq $role "broker" }}
        - name: client
          configMap:
            name: {{ $name }}-client
        {{- end }}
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
