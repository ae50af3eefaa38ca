{{- if .Values.podMonitor.enabled }}
{{- $of := dict "root" . }}
{{- $endpoint := dict "port" "http" "path" "/metrics" "scheme" (ternary "https" "http" .Values.tls.enabled) }}
{{- $endpoint = mergeOverwrite $endpoint .Values.podMonitor.endpoint }}
{{- /* Scrapes each pod by its host name, because its certificate does not list its IP address. */}}
{{- $byName := dict
  "action" "replace"
  "sourceLabels" (list "__meta_kubernetes_pod_label_app_kubernetes_io_component" "__meta_kubernetes_pod_name")
  "regex" "(.+);(.+)"
  "targetLabel" "__address__"
  "replacement" (printf "${2}.%s:7301" (include "weir.domain" (dict "root" . "role" "${1}"))) }}
{{- $_ := set $endpoint "relabelings" (prepend ($endpoint.relabelings | default list) $byName) }}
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
  podMetricsEndpoints: {{- list $endpoint | toYaml | nindent 4 }}
{{- end }}
