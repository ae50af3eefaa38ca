{{/* The environment of a node, which contains all of its settings. Takes (dict "root" $ "role" "broker"). */}}
{{- define "weir.environment" -}}
{{- $values := .root.Values -}}
{{- $node := get $values .role -}}
{{- $controllers := list -}}
{{- range until (int $values.controller.replicas) -}}
  {{- $host := include "weir.host" (dict "root" $.root "role" "controller" "id" (add1 .)) -}}
  {{- $controllers = append $controllers (printf "%d@%s:7101" (add1 .) $host) -}}
{{- end -}}
{{- $host := include "weir.host" (dict "root" .root "role" .role "id" "$(WEIR_NODE_ID)") -}}
{{- $port := include "weir.grpcPort" . -}}
{{- /* [::] also accepts IPv4, but cannot be bound if the kernel has no IPv6. */ -}}
{{- $any := ternary "[::]" "0.0.0.0" ($values.ipv6 | default false) -}}

{{/* The Services, probes and volumes depend on these settings, so `config` cannot override them. */}}
{{- $fixed := dict
  "cluster.id" (include "weir.clusterId" .root)
  "controllers" (join "," $controllers)
  "listen" (printf "%s:%s" $any $port)
  "advertised" (printf "%s:%s" $host $port)
  "http" (print $any ":7301")
  "data.dir" "/var/lib/weir/data" -}}
{{- $settings := dict -}}
{{- if eq .role "broker" -}}
  {{- $_ := set $settings "kafka.listen" (print $any ":9092") -}}
  {{- $_ := set $settings "kafka.advertised" (printf "%s:9092" $host) -}}
  {{- $_ := set $settings "min.insync.replicas" 2 -}}
  {{- range $key, $value := pick ($values.bucket | default dict) "url" "endpoint" "region" -}}
    {{- if $value }}{{ $_ := set $fixed (print "remote.storage." $key) $value }}{{ end -}}
  {{- end -}}
  {{- if ($values.schemaRegistry).enabled }}{{ $_ := set $fixed "schema.registry.listen" (print $any ":8081") }}{{ end -}}
  {{- with ($values.external).host -}}
    {{- $_ := set $fixed "kafka.listen" (printf "INTERNAL://%s:9092,EXTERNAL://%s:9094" $any $any) -}}
    {{- $external := ternary (printf "[%s]" .) . (contains ":" .) -}}
    {{- $_ := set $fixed "kafka.advertised" (printf "INTERNAL://%s:9092,EXTERNAL://%s:%v" $host $external ($values.external.port | default 9094)) -}}
  {{- end -}}
{{- end -}}
{{- if $values.tls.enabled -}}
  {{- $_ := set $fixed "tls.mode" "required" -}}
  {{- range $kind, $path := include "weir.tlsFiles" (dict "root" .root "role" .role "id" "$(WEIR_NODE_ID)") | fromJson -}}
    {{- $_ := set $fixed (printf "tls.%s.file" $kind) $path -}}
  {{- end -}}
  {{- $_ := set $settings "super.users" $values.tls.superUsers -}}
{{- end -}}
{{- $reserved := append (keys $fixed) "node.id" -}}
{{- if $node.rackLabel }}{{ $reserved = append $reserved "rack" }}{{ end -}}
{{- $known := .root.Files.Get "files/settings.yaml" | fromYaml -}}
{{- range $layer := list
  (dict "path" "config" "config" $values.config "roles" (list "controller" "broker"))
  (dict "path" (print .role ".config") "config" $node.config "roles" (list .role)) -}}
  {{- range $key, $value := $layer.config -}}
    {{- include "weir.checkSetting" (dict "known" $known "key" $key "path" $layer.path "roles" $layer.roles) -}}
    {{- if has $key $reserved -}}
      {{- fail (printf "the chart sets %s itself: remove it from %s" $key $layer.path) -}}
    {{- end -}}
    {{- if has $key (get $known $.role) }}{{ $_ := set $settings $key $value }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- range $node.extraEnv -}}
  {{- if hasPrefix "WEIR_" .name -}}
    {{- $key := trimPrefix "WEIR_" .name | lower | replace "_" "." -}}
    {{- include "weir.checkSetting" (dict "known" $known "key" $key "path" (print $.role ".extraEnv") "roles" (list $.role)) -}}
    {{- if or (has $key $reserved) (hasKey $settings $key) -}}
      {{- fail (printf "%s in %s.extraEnv has no effect, because the chart or config sets %s" .name $.role $key) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- range $key, $value := $fixed -}}
  {{- $_ := set $settings $key $value -}}
{{- end -}}

- name: WEIR_NODE_ID
  valueFrom:
    fieldRef:
      fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
{{- if and (eq .role "broker") ($values.bucket).credentialsSecret }}
{{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
- name: {{ . }}
  valueFrom:
    secretKeyRef: { name: {{ quote $values.bucket.credentialsSecret }}, key: {{ . }} }
{{- end }}
{{- end }}
{{- with $node.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- range $key, $value := $settings }}
- name: WEIR_{{ $key | upper | replace "." "_" }}
  {{- /* toJson keeps a large number out of exponent notation. */}}
  value: {{ ternary $value (toJson $value) (kindIs "string" $value) | quote }}
{{- end }}
{{- if $values.tls.enabled }}
- name: WEIR_CLIENT
  value: /etc/weir/client/{{ .role }}-$(WEIR_NODE_ID).json
{{- else if eq .role "controller" }}
- name: WEIR_BOOTSTRAP
  value: 127.0.0.1:7101
{{- end }}
{{- end -}}
