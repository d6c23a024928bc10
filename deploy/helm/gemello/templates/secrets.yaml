{{- if not .Values.hubKey.existingSecret }}
{{- $name := printf "%s-key" (include "gemello.fullname" .) }}
{{- $stored := dig "data" "hub.key" "" (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- $given := b64enc .Values.hubKey.value }}
{{- if and $stored $given (ne $stored $given) }}
{{- fail (printf "hubKey.value differs from the key in the Secret %s, which encrypts this hub's device keys; remove hubKey.value" $name) }}
{{- end }}
# The hub's data is useless without this key. The Secret is therefore immutable, and it outlives
# the release, as the nodes' volumes do.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gemello.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
immutable: true
data:
  hub.key: {{ coalesce $stored $given (randBytes 32 | b64enc) | quote }}
{{- end }}
{{- if include "gemello.givenSecrets" . }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "gemello.fullname" . }}-credentials
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gemello.labels" . | nindent 4 }}
data:
  {{- include "gemello.givenSecrets" . | trim | nindent 2 }}
{{- end }}
