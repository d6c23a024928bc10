apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gemello.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gemello.labels" . | nindent 4 }}
data:
  gemello.yaml: |
    {{- include "gemello.config" . | nindent 4 }}
