{{/* A tool is a script in files/ that runs in Weir's image. These templates take (dict "root" $ "role" "rollout"). */}}

{{/* The values that the scripts read. */}}
{{- define "weir.release" -}}
{{ dict
  "name" (include "weir.name" .)
  "instance" .Release.Name
  "namespace" .Release.Namespace
  "clusterId" (include "weir.clusterId" .)
  "updateStrategy" (include "weir.updateStrategy" .)
  "hasTls" .Values.tls.enabled
  "hasIpv6" (.Values.ipv6 | default false)
  "hasExternal" (not (empty (.Values.external).host))
  "allowDowntime" (.Values.allowDowntime | default false)
  "backupsKept" ((.Values.backup).keep | default 48)
  "controller" (pick .Values.controller "replicas" "storage")
  "broker" (pick .Values.broker "replicas" "storage") | toJson }}
{{- end -}}

{{/* Tools connect through brokers. No broker joins controllers that have lost their data, so those are not backed up. */}}
{{- define "weir.toolFiles" -}}
{{- $bootstrap := list -}}
{{- range until (int (min 3 .root.Values.broker.replicas)) -}}
  {{- $bootstrap = append $bootstrap (printf "%s:7201" (include "weir.host" (dict "root" $.root "role" "broker" "id" (add1 .)))) -}}
{{- end -}}
{{- $client := dict "bootstrap" $bootstrap -}}
{{- if .root.Values.tls.enabled -}}
  {{- $_ := set $client "tls" (include "weir.tlsFiles" (dict "root" .root "role" "broker" "id" 1) | fromJson) -}}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "weir.metadata" . | nindent 2 }}
data:
  release.json: {{ include "weir.release" .root | quote }}
  client.json: {{ toJson $client | quote }}
  {{- (.root.Files.Glob (printf "files/{cluster,%s*}.mjs" .role)).AsConfig | nindent 2 }}
{{- end -}}

{{/* A ServiceAccount, and its binding to the Role of the same name. */}}
{{- define "weir.toolAccount" -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "weir.metadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "weir.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "weir.roleName" . }} }
subjects: [{ kind: ServiceAccount, name: {{ include "weir.roleName" . }}, namespace: {{ .root.Release.Namespace | quote }} }]
{{- end -}}

{{/* A pod template, which ends within its `spec`. Also takes the optional `claim` and `command`. */}}
{{- define "weir.toolPod" -}}
{{- $tools := .root.Values.tools | default dict -}}
metadata:
  labels:
    {{- include "weir.selector" . | nindent 4 }}
    {{- with $tools.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    checksum/scripts: {{ print (.root.Files.Glob "files/*.mjs").AsConfig (include "weir.release" .root) | sha256sum }}
    {{- with $tools.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- include "weir.podDefaults" .root | nindent 2 }}
  {{- range $field := list "nodeSelector" "tolerations" }}
  {{- with get $.root.Values.controller $field }}
  {{ $field }}: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  containers:
    - name: {{ .role }}
      {{- include "weir.containerDefaults" .root | nindent 6 }}
      command: {{ .command | default (printf "[node, /etc/weir/tool/%s.mjs]" .role) }}
      env:
        - { name: WEIR_CLIENT, value: /etc/weir/tool/client.json }
        - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
      terminationMessagePolicy: FallbackToLogsOnError
      resources: {{ $tools.resources | default (dict "requests" (dict "cpu" "10m" "memory" "128Mi")) | toJson }}
      volumeMounts:
        - { name: tool, mountPath: /etc/weir/tool, readOnly: true }
        {{- if .root.Values.tls.enabled }}
        {{- include "weir.tlsMounts" .root | nindent 8 }}
        {{- end }}
        {{- if .claim }}
        - { name: backups, mountPath: /backups }
        {{- end }}
  volumes:
    - { name: tool, configMap: { name: {{ include "weir.roleName" . }} } }
    {{- if .root.Values.tls.enabled }}
    {{- include "weir.tlsVolumes" (dict "root" .root "role" "broker" "firstOnly" true) | nindent 4 }}
    {{- end }}
    {{- with .claim }}
    - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
    {{- end }}
{{- end -}}
