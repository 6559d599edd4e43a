{{- if .Values.secretEnv }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "dromedary.metadata" . | nindent 2 }}
data:
  {{- range $name, $value := .Values.secretEnv }}
  {{ $name | quote }}: {{ $value | b64enc | quote }}
  {{- end }}
{{- end }}
