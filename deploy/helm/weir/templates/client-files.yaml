{{- if .Values.tls.enabled }}
{{- $of := dict "root" . "role" "broker" }}
# With these files, the `weir` command in a broker's pod connects with that broker's certificate.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "weir.roleName" $of }}-client
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "weir.labels" $of | nindent 4 }}
data:
  {{- range until (int .Values.broker.replicas) }}
  {{- $id := add1 . }}
  {{- $address := printf "%s:7201" (include "weir.host" (dict "root" $ "role" "broker" "id" $id)) }}
  {{- $tls := dict "ca" "/etc/weir/tls/ca.pem" "cert" (printf "/etc/weir/tls/broker-%d.pem" $id) }}
  broker-{{ $id }}.json: {{ dict "bootstrap" (list $address) "tls" $tls | toJson | squote }}
  {{- end }}
{{- end }}
