{{/* The environment of a node, which contains all of its settings. Takes (dict "root" $ "role" "broker"). */}}
{{- define "weir.environment" -}}
{{- $values := .root.Values -}}
{{- $controllers := list -}}
{{- range until (int $values.controller.replicas) -}}
  {{- $host := include "weir.host" (dict "root" $.root "role" "controller" "id" (add1 .)) -}}
  {{- $controllers = append $controllers (printf "%d@%s:7101" (add1 .) $host) -}}
{{- end -}}
{{- $host := include "weir.host" (dict "root" .root "role" .role "id" "$(WEIR_NODE_ID)") -}}
{{- $port := include "weir.grpcPort" . -}}

{{/* The Services, probes and volumes depend on these settings, so `config` cannot override them. */}}
{{- $fixed := dict
  "cluster.id" ($values.clusterId | default (.root.Release.Name | replace "." "-"))
  "controllers" (join "," $controllers)
  "listen" (printf "0.0.0.0:%s" $port)
  "advertised" (printf "%s:%s" $host $port)
  "http" "0.0.0.0:7301"
  "data.dir" "/var/lib/weir/data" -}}
{{- $settings := dict -}}
{{- if eq .role "broker" -}}
  {{- $_ := set $settings "kafka.listen" "0.0.0.0:9092" -}}
  {{- $_ := set $settings "kafka.advertised" (printf "%s:9092" $host) -}}
  {{- $_ := set $settings "min.insync.replicas" 2 -}}
{{- end -}}
{{- if $values.tls.enabled -}}
  {{- $_ := set $fixed "tls.mode" "required" -}}
  {{- $_ := set $fixed "tls.ca.file" "/etc/weir/tls/ca.pem" -}}
  {{- $_ := set $fixed "tls.cert.file" (printf "/etc/weir/tls/%s-$(WEIR_NODE_ID).pem" .role) -}}
  {{- $_ := set $settings "super.users" $values.tls.superUsers -}}
{{- end -}}
{{- range list $values.config (get $values .role).config -}}
  {{- range $key, $value := . -}}
    {{- if or (hasKey $fixed $key) (eq $key "node.id") -}}
      {{- fail (printf "the chart sets %s itself: remove it from config" $key) -}}
    {{- end -}}
    {{- $_ := set $settings $key $value -}}
  {{- end -}}
{{- end -}}
{{- range $key, $value := $fixed -}}
  {{- $_ := set $settings $key $value -}}
{{- end -}}

- name: WEIR_NODE_ID
  valueFrom:
    fieldRef:
      fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
{{- range $key, $value := $settings }}
- name: WEIR_{{ $key | upper | replace "." "_" }}
  {{- /* toJson keeps a large number out of exponent notation. */}}
  value: {{ ternary $value (toJson $value) (kindIs "string" $value) | quote }}
{{- end }}
{{- if and $values.tls.enabled (eq .role "broker") }}
- name: WEIR_CLIENT
  value: /etc/weir/client/broker-$(WEIR_NODE_ID).json
{{- end }}
{{- end -}}
