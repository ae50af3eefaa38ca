{{- if .Values.broker.rackLabel }}
{{- $of := dict "root" . "role" "rack" }}
{{- $name := include "weir.roleName" $of }}
{{- $global := printf "%s:%s" .Release.Namespace $name | quote }}
{{ include "weir.toolFiles" $of }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "weir.metadata" $of | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $global }}
  labels: {{- include "weir.labels" $of | nindent 4 }}
rules: [{ apiGroups: [''], resources: [nodes], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $global }}
  labels: {{- include "weir.labels" $of | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $global }} }
subjects: [{ kind: ServiceAccount, name: {{ (.Values.bucket).serviceAccountName | default $name | quote }}, namespace: {{ .Release.Namespace | quote }} }]
{{- end }}
