{{- if .Values.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "gemello.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gemello.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels:
      {{- include "gemello.selectorLabels" . | nindent 6 }}
{{- end }}
