{{- define "dromedary.name" -}}
{{- contains .Chart.Name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) | trunc 63 | trimSuffix "-" -}}
{{- end }}

{{- define "dromedary.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "dromedary.metadata" -}}
name: {{ include "dromedary.name" . }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "dromedary.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
  helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "dromedary.image" -}}
{{- $repository := required "set image.repository to where you have pushed the image" .Values.image.repository -}}
{{- if .Values.image.digest }}{{ $repository }}@{{ .Values.image.digest }}
{{- else }}{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}
{{- end }}

{{/* Refuses values that would lose data or hide routes. */}}
{{- define "dromedary.check" -}}
{{- $persistence := .Values.persistence }}
{{- if and .Values.files .Values.existingConfigMap }}
  {{- fail "set files or existingConfigMap, not both" }}
{{- end }}
{{- if and $persistence.existingClaim (not $persistence.enabled) }}
  {{- fail "persistence.existingClaim needs persistence.enabled=true" }}
{{- end }}
{{- if and $persistence.enabled (gt (int .Values.replicas) 1) }}
  {{- fail "persistence.enabled allows one replica, because pods cannot share SQLite files; for more, use PostgreSQL, MariaDB or MySQL" }}
{{- end }}
{{- if not (or $persistence.enabled $persistence.disposable) }}
  {{- range $name, $text := .Values.files }}
    {{- if regexMatch "(?m)^[^#\n]*(drom\\.sqlite|jdbc:sqlite:|org\\.sqlite\\.)" $text }}
      {{- fail (printf "%s uses SQLite, whose data would end with the pod: set persistence.enabled=true, or persistence.disposable=true to accept that" $name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
