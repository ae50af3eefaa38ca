{{/*
The parts that all pods share. `helm upgrade --reuse-values` omits the values that the installed chart did not have, so
every template must accept the absence of those that were added after 0.3.
*/}}

{{- define "weir.podDefaults" -}}
# The variables of a Service could be mistaken for settings, because both can start with WEIR_.
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- end -}}

{{- define "weir.containerDefaults" -}}
image: {{ printf "%s:%s" (required "set image.repository to the image that you built from deploy/Dockerfile" .Values.image.repository) (.Values.image.tag | default (replace "+" "_" .Chart.AppVersion)) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end -}}

{{- define "weir.idleCommand" -}}
[sh, -c, 'trap "exit 0" TERM; sleep infinity & wait']
{{- end -}}

{{/* Not empty if either role is in maintenance. */}}
{{- define "weir.maintenance" -}}
{{ if or .Values.controller.maintenance .Values.broker.maintenance }}true{{ end }}
{{- end -}}

{{- define "weir.updateStrategy" -}}
{{ if and (.Values.rollout).unguarded (not (include "weir.maintenance" .)) }}RollingUpdate{{ else }}OnDelete{{ end }}
{{- end -}}

{{/* The preStop script of a role. Exit code 2 means that the image is that of release 0.3, which lacks can-stop. */}}
{{- define "weir.preStop" -}}
{{- if .delay }}sleep {{ .delay }}; {{ end -}}
{{- if .wait -}}
weir node can-stop $WEIR_NODE_ID{{ if eq .role "controller" }} --controller{{ end }} --allow-unknown --allow-downtime --wait {{ .wait }}s || { [ $? = 2 ] && weir cluster health --wait {{ .wait }}s; }
{{- end -}}
{{- end -}}
