{{/* Names, labels and addresses. A template that concerns one role takes (dict "root" $ "role" "broker"). */}}

{{/* The prefix of all names. It leaves room for the role and for the hash in a StatefulSet's revision label. */}}
{{- define "weir.name" -}}
{{- ternary .Release.Name (printf "%s-weir" .Release.Name) (contains "weir" .Release.Name) | trunc 41 | trimSuffix "-" -}}
{{- end -}}

{{- define "weir.roleName" -}}
{{ include "weir.name" .root }}-{{ .role }}
{{- end -}}

{{/* The DNS suffix of a role's pods. */}}
{{- define "weir.domain" -}}
{{ include "weir.roleName" . }}.{{ .root.Release.Namespace }}.svc.{{ .root.Values.clusterDomain }}
{{- end -}}

{{/* The host name of the node with the id `.id`. It stays the same when the pod gets a new IP address. */}}
{{- define "weir.host" -}}
{{ include "weir.roleName" . }}-{{ .id }}.{{ include "weir.domain" . }}
{{- end -}}

{{- define "weir.selector" -}}
app.kubernetes.io/name: weir
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
{{- with .role }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end -}}

{{/* A label has at most 63 characters, ends with a letter or digit, and cannot have the + of a version such as 0.5.0+sha. */}}
{{- define "weir.labelValue" -}}
{{ replace "+" "_" . | trunc 63 | trimAll "-_." | quote }}
{{- end -}}

{{- define "weir.labels" -}}
{{ include "weir.selector" . }}
app.kubernetes.io/version: {{ include "weir.labelValue" .root.Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
helm.sh/chart: {{ include "weir.labelValue" (printf "%s-%s" .root.Chart.Name .root.Chart.Version) }}
{{- end -}}

{{- define "weir.grpcPort" -}}
{{ ternary 7201 7101 (eq .role "broker") }}
{{- end -}}

{{/*
Ends a port of a Service. A mesh takes the name `grpc` to mean plaintext HTTP/2, and then rejects a TLS handshake.
appProtocol takes precedence over the name, to which other resources may refer.
*/}}
{{- define "weir.appProtocol" -}}
{{ if .Values.tls.enabled }}, appProtocol: tcp{{ end }}
{{- end -}}

{{- define "weir.metadata" -}}
name: {{ include "weir.roleName" . }}
namespace: {{ .root.Release.Namespace | quote }}
labels: {{- include "weir.labels" . | nindent 2 }}
{{- with .annotations }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "weir.clusterId" -}}
{{ .Values.clusterId | default (.Release.Name | replace "." "-") }}
{{- end -}}

{{/* Replaces $(WEIR_NODE_ID) in `.text` with `.id`, as Kubernetes does in a pod's environment. */}}
{{- define "weir.withId" -}}
{{ .text | toString | replace "$(WEIR_NODE_ID)" (toString .id) }}
{{- end -}}
