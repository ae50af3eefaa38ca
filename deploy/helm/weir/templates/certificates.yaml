{{- if and (include "weir.hasNodeSecrets" .) (not .Values.tls.enabled) }}
{{- fail "tls.issuerRef and tls.nodeSecrets have no effect without tls.enabled" }}
{{- end }}
{{- if and (.Values.tls.caBundle).configMap (not .Values.tls.enabled) }}
{{- fail "tls.caBundle has no effect without tls.enabled" }}
{{- end }}
{{- if .Values.tls.issuerRef }}
{{- range $role := list "controller" "broker" }}
{{- range until (int (get $.Values $role).replicas) }}
{{- $of := dict "root" $ "role" $role "id" (add1 .) }}
{{- $name := printf "%s-%d" (include "weir.roleName" $of) $of.id }}
{{- $hosts := list (include "weir.host" $of) }}
{{- $addresses := list }}
{{- if eq $role "broker" }}
{{- $hosts = append $hosts (printf "%s.%s.svc.%s" (include "weir.name" $) $.Release.Namespace $.Values.clusterDomain) }}
{{- range list ($.Values.external).host ($.Values.externalGrpc).host | compact | uniq }}
{{- $host := include "weir.withId" (dict "text" . "id" $of.id) }}
{{- if regexMatch "^[0-9.]+$|:" $host }}{{ $addresses = append $addresses $host }}{{ else }}{{ $hosts = append $hosts $host }}{{ end }}
{{- end }}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "weir.labels" $of | nindent 4 }}
spec:
  secretName: {{ $name }}-tls
  issuerRef: {{ toJson $.Values.tls.issuerRef }}
  commonName: {{ $name }}
  dnsNames: {{ toJson $hosts }}
  {{- with $addresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  uris: ['weir://{{ include "weir.clusterId" $ }}/{{ $role }}/{{ $of.id }}']
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256 }
{{- end }}
{{- end }}
{{- end }}
