{{- if (.Values.externalGrpc).host }}
{{- $grpc := .Values.externalGrpc }}
{{- $of := dict "root" . "role" "broker" }}
{{- $type := $grpc.type | default "LoadBalancer" }}
{{- if not (or .Values.tls.enabled $grpc.allowPlaintext) }}
{{- fail "externalGrpc.host would give full access to everyone who can reach it: set tls.enabled or externalGrpc.allowPlaintext" }}
{{- end }}
{{- if and (eq $type "NodePort") (not $grpc.port) }}
{{- fail "externalGrpc.type is NodePort: set externalGrpc.port to a node port, such as 30201" }}
{{- end }}
{{- $port := $grpc.port | default 7201 | int }}
# One address for gRPC clients. It passes TCP connections, including their TLS, to the brokers that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "weir.name" . }}-grpc
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "weir.labels" $of | nindent 4 }}
  {{- with $grpc.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $type }}
  {{- with $grpc.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{- include "weir.selector" $of | nindent 4 }}
  ports:
    - { name: grpc, port: {{ $port }}, targetPort: grpc{{ if eq $type "NodePort" }}, nodePort: {{ $port }}{{ end }}{{ include "weir.appProtocol" $ }} }
{{- end }}
