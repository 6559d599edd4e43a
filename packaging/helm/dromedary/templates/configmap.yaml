{{- if .Values.files }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "dromedary.metadata" . | nindent 2 }}
data:
  {{- range $name, $text := .Values.files }}
  {{ $name | quote }}: {{ $text | toJson }}
  {{- end }}
{{- end }}
