{{- if .Values.prometheusRule.rules }}
{{- $groups := (fromYaml .Values.prometheusRule.rules).groups }}
{{- if not $groups }}
{{- fail "prometheusRule.rules is not a Prometheus rule file; use --set-file prometheusRule.rules=deploy/prometheus/alerts.yml" }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "gemello.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gemello.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
