{{- if .Values.podMonitor.enabled }}
{{- $of := dict "root" . }}
{{- $endpoint := dict "port" "http" "path" "/metrics" "scheme" (ternary "https" "http" .Values.tls.enabled) }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "weir.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "weir.labels" $of | nindent 4 }}
    {{- with .Values.podMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "weir.selector" $of | nindent 6 }}
  podMetricsEndpoints: {{- list (mergeOverwrite $endpoint .Values.podMonitor.endpoint) | toYaml | nindent 4 }}
{{- end }}
