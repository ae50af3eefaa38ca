{{- range $role := list "controller" "broker" }}
{{- $of := dict "root" $ "role" $role }}
---
# Gives each pod its host name.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "weir.roleName" $of }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "weir.labels" $of | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must find each other in order to become ready, and must stay reachable while they shut down.
  publishNotReadyAddresses: true
  selector: {{- include "weir.selector" $of | nindent 4 }}
  ports:
    - { name: grpc, port: {{ include "weir.grpcPort" $of }}{{ include "weir.appProtocol" $ }} }
    {{- if eq $role "broker" }}
    - { name: kafka, port: 9092{{ include "weir.appProtocol" $ }} }
    {{- end }}
{{- end }}
---
# The bootstrap address for clients. It leads only to brokers that are ready.
{{- $of := dict "root" . "role" "broker" }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "weir.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "weir.labels" $of | nindent 4 }}
spec:
  selector: {{- include "weir.selector" $of | nindent 4 }}
  ports:
    - { name: grpc, port: 7201{{ include "weir.appProtocol" $ }} }
    - { name: kafka, port: 9092{{ include "weir.appProtocol" $ }} }
    {{- if ($.Values.schemaRegistry).enabled }}
    - { name: schema-registry, port: 8081, targetPort: schema-registry{{ include "weir.appProtocol" $ }} }
    {{- end }}
