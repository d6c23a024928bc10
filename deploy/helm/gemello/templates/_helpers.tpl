{{- define "gemello.name" -}}
{{- .Values.nameOverride | default .Chart.Name | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{/*
The prefix of all resource names. It has at most 52 characters, because Kubernetes cannot create
the pods of a StatefulSet with a longer name.
*/}}
{{- define "gemello.fullname" -}}
{{- $name := include "gemello.name" . -}}
{{- $name = ternary .Release.Name (printf "%s-%s" .Release.Name $name) (contains $name .Release.Name) -}}
{{- .Values.fullnameOverride | default $name | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "gemello.selectorLabels" -}}
app.kubernetes.io/name: {{ include "gemello.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "gemello.labels" -}}
{{ include "gemello.selectorLabels" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* The address of the embedded log for other pods, or nothing if the log is not exposed. */}}
{{- define "gemello.logAddress" -}}
{{- if or .Values.embeddedLog.users .Values.embeddedLog.existingSecret -}}
{{- $name := include "gemello.fullname" . -}}
{{ $name }}-0.{{ $name }}-nodes.{{ .Release.Namespace }}.svc:9092
{{- end -}}
{{- end -}}

{{/* The name of the claim that all nodes store uploaded files on, or nothing. */}}
{{- define "gemello.filesClaim" -}}
{{- $volume := .Values.files.sharedVolume -}}
{{- $volume.existingClaim | default (ternary (printf "%s-files" (include "gemello.fullname" .)) "" $volume.enabled) -}}
{{- end -}}

{{/* The secrets that are given as values, by the name of their file in /run/secrets/gemello. */}}
{{- define "gemello.givenSecrets" -}}
{{- with .Values.kafka.sasl.password }}
kafka-password: {{ b64enc . | quote }}
{{- end }}
{{- with .Values.embeddedLog.users }}
log-users: {{ b64enc . | quote }}
{{- end }}
{{- with .Values.files.account.key }}
account-key: {{ b64enc . | quote }}
{{- end }}
{{- end -}}

{{/* The sources of the volume at /run/secrets/gemello. */}}
{{- define "gemello.secretSources" -}}
{{- $name := include "gemello.fullname" . -}}
{{- $key := .Values.hubKey -}}
- secret:
    name: {{ $key.existingSecret | default (printf "%s-key" $name) | quote }}
    items:
      - {key: {{ ternary $key.existingSecretKey "hub.key" (ne $key.existingSecret "") | quote }}, path: hub.key}
{{- if include "gemello.givenSecrets" . }}
- secret:
    name: {{ $name }}-credentials
{{- end }}
{{- range $file, $from := dict "kafka-password" .Values.kafka.sasl "log-users" .Values.embeddedLog "account-key" .Values.files.account }}
{{- with $from.existingSecret }}
- secret:
    name: {{ quote . }}
    items:
      - {key: {{ quote $from.existingSecretKey }}, path: {{ $file }}}
{{- end }}
{{- end }}
{{- with .Values.tls.existingSecret }}
- secret:
    name: {{ quote . }}
    items:
      - {key: tls.crt, path: tls.crt}
      - {key: tls.key, path: tls.key}
      {{- with $.Values.tls.caKey }}
      - {key: {{ quote . }}, path: ca.crt}
      {{- end }}
{{- end }}
{{- with .Values.kafka.tls.caSecret }}
- secret:
    name: {{ quote . }}
    items:
      - {key: ca.crt, path: kafka-ca.crt}
{{- end }}
{{- with .Values.kafka.tls.clientSecret }}
- secret:
    name: {{ quote . }}
    items:
      - {key: tls.crt, path: kafka.crt}
      - {key: tls.key, path: kafka.key}
{{- end }}
{{- end -}}
