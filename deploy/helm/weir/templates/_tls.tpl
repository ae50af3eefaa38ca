{{/* Where certificates come from: one Secret for each role, or one of type kubernetes.io/tls for each node. */}}

{{- define "weir.hasNodeSecrets" -}}
{{ if or .Values.tls.nodeSecrets .Values.tls.issuerRef }}true{{ end }}
{{- end -}}

{{/* The paths of a node's files, as JSON. Takes root, role and id. */}}
{{- define "weir.tlsFiles" -}}
{{- $node := printf "/etc/weir/tls/%s-%v" .role .id -}}
{{- $files := dict "ca" "/etc/weir/tls/ca.pem" "cert" (print $node ".pem") -}}
{{- if include "weir.hasNodeSecrets" .root -}}
{{- $files = dict "ca" (print $node "-ca.crt") "cert" (print $node "-tls.crt") "key" (print $node "-tls.key") -}}
{{- end -}}
{{- if (.root.Values.tls.caBundle).configMap }}{{ $_ := set $files "ca" "/etc/weir/ca-bundle/ca.crt" }}{{ end -}}
{{ toJson $files }}
{{- end -}}

{{- define "weir.tlsMounts" -}}
- { name: tls, mountPath: /etc/weir/tls, readOnly: true }
{{- if (.Values.tls.caBundle).configMap }}
- { name: ca-bundle, mountPath: /etc/weir/ca-bundle, readOnly: true }
{{- end }}
{{- end -}}

{{/* The volumes with the files of a role's nodes, or with `.firstOnly` those of node 1. */}}
{{- define "weir.tlsVolumes" -}}
{{- $bundle := .root.Values.tls.caBundle | default dict -}}
- name: tls
  {{- if include "weir.hasNodeSecrets" .root }}
  {{- $count := int (get .root.Values .role).replicas }}
  {{- /* Brokers are listed in blocks of 16, because a change of the list restarts them. */}}
  {{- if .firstOnly }}{{ $count = 1 }}{{ else if eq .role "broker" }}{{ $count = mul 16 (div (add $count 15) 16) }}{{ end }}
  projected:
    defaultMode: 288 # 0440
    sources:
      {{- range $index := until (int $count) }}
      - secret:
          name: {{ include "weir.roleName" $ }}-{{ add1 $index }}-tls
          optional: true
          items:
            {{- range concat (empty $bundle.configMap | ternary (list "ca.crt") list) (list "tls.crt" "tls.key") }}
            - { key: {{ . }}, path: {{ $.role }}-{{ add1 $index }}-{{ . }} }
            {{- end }}
      {{- end }}
  {{- else }}
  secret:
    secretName: {{ get .root.Values.tls (print .role "Secret") | required "tls.enabled needs tls.controllerSecret and tls.brokerSecret, tls.issuerRef, or tls.nodeSecrets" | quote }}
    defaultMode: 288 # 0440
    {{- if .firstOnly }}
    # A hook can run before the Secret exists.
    optional: true
    items: [{{ if not $bundle.configMap }}{ key: ca.pem, path: ca.pem }, {{ end }}{ key: {{ .role }}-1.pem, path: {{ .role }}-1.pem }]
    {{- end }}
  {{- end }}
{{- with $bundle.configMap }}
- name: ca-bundle
  configMap:
    name: {{ quote . }}
    optional: {{ $.firstOnly | default false }}
    items: [{ key: {{ $bundle.key | default "ca.crt" | quote }}, path: ca.crt }]
{{- end }}
{{- end -}}
