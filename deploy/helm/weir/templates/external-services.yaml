{{- if (.Values.external).host }}
{{- $external := .Values.external }}
{{- $of := dict "root" . "role" "broker" }}
{{- $type := $external.type | default "LoadBalancer" }}
{{- if not (or .Values.tls.enabled $external.allowPlaintext) }}
{{- fail "external.host would give full access to everyone who can reach it: set tls.enabled or external.allowPlaintext" }}
{{- end }}
{{- if not (contains "$(WEIR_NODE_ID)" (print $external.host $external.port)) }}
{{- fail "each broker needs its own address: put $(WEIR_NODE_ID) in external.host or external.port" }}
{{- end }}
{{- if and (eq $type "NodePort") (not (contains "$(WEIR_NODE_ID)" (toString $external.port))) }}
{{- fail "each broker needs its own node port: set external.port to a value such as 3009$(WEIR_NODE_ID)" }}
{{- end }}
{{- range until (int .Values.broker.replicas) }}
{{- $id := add1 . }}
{{- $port := include "weir.withId" (dict "text" ($external.port | default 9094) "id" $id) | int }}
{{- if or (lt $port 1) (gt $port 65535) }}
{{- fail (printf "external.port is %d for broker %d, but must be from 1 to 65535" $port $id) }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "weir.roleName" $of }}-{{ $id }}-external
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "weir.labels" $of | nindent 4 }}
  {{- with $external.annotations }}
  annotations: {{ include "weir.withId" (dict "text" (toJson .) "id" $id) }}
  {{- end }}
spec:
  type: {{ $type }}
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  # A terminating broker leads partitions until its preStop command has finished.
  publishNotReadyAddresses: true
  selector:
    {{- include "weir.selector" $of | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "weir.roleName" $of }}-{{ $id }}
  ports:
    - { name: kafka, port: {{ $port }}, targetPort: external{{ if eq $type "NodePort" }}, nodePort: {{ $port }}{{ end }}{{ include "weir.appProtocol" $ }} }
{{- end }}
{{- end }}
