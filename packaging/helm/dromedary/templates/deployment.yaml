{{- include "dromedary.check" . }}
{{- $name := include "dromedary.name" . }}
{{- $routes := .Values.files | empty | ternary .Values.existingConfigMap $name }}
{{- $shutdown := .Values.shutdown }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "dromedary.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  strategy:
    {{- if .Values.persistence.enabled }}
    type: Recreate
    {{- else }}
    type: RollingUpdate
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
    {{- end }}
  selector:
    matchLabels:
      {{- include "dromedary.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "dromedary.selector" . | fromYaml | mergeOverwrite (deepCopy (.Values.podLabels | default dict)) | toYaml | nindent 8 }}
      annotations:
        # The process reads both once, so a change must replace the pods.
        checksum/files: {{ toJson .Values.files | sha256sum | quote }}
        checksum/secret-env: {{ toJson .Values.secretEnv | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      terminationGracePeriodSeconds: {{ add $shutdown.delay $shutdown.timeout $shutdown.httpDrain 5 }}
      enableServiceLinks: {{ .Values.enableServiceLinks }}
      automountServiceAccountToken: {{ .Values.automountServiceAccountToken }}
      {{- range $key := list "serviceAccountName" "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      containers:
        - name: drom
          image: {{ include "dromedary.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          # Arguments win over application.properties, so ports and times are those that this manifest relies on.
          args:
            - run
            - /etc/drom
            - --log-format={{ .Values.logFormat }}
            - --management-host=0.0.0.0
            - --management-port={{ .Values.management.port }}
            - --shutdown-timeout={{ $shutdown.timeout }}
            - --define=drom.http.port={{ .Values.http.port }}
            - --define=drom.http.drainTimeout={{ $shutdown.httpDrain }}s
            {{- if .Values.secrets }}
            - --define=drom.vault.secret.folder=/run/secrets/drom
            {{- end }}
            {{- range .Values.args }}
            - {{ . | quote }}
            {{- end }}
          env:
            - { name: DROM_STATE_DIR, value: /tmp }
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- if or .Values.secretEnv .Values.envFrom }}
          envFrom:
            {{- if .Values.secretEnv }}
            - secretRef: { name: {{ $name }} }
            {{- end }}
            {{- with .Values.envFrom }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- end }}
          ports:
            - { name: http, containerPort: {{ .Values.http.port }} }
            - { name: management, containerPort: {{ .Values.management.port }} }
          # The startup probe asks for liveness: /health/startup would restart a pod that waits for its database.
          {{- range $probe, $path := dict "startupProbe" "live" "livenessProbe" "live" "readinessProbe" "ready" }}
          {{ $probe }}:
            httpGet: { path: /health/{{ $path }}, port: management, scheme: {{ $.Values.management.scheme }} }
            {{- with get $.Values $probe }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- end }}
          {{- if and $shutdown.delay (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
          lifecycle:
            preStop:
              sleep: { seconds: {{ $shutdown.delay }} }
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/drom }
            - { name: tmp, mountPath: /tmp }
            {{- if $routes }}
            - { name: routes, mountPath: /etc/drom, readOnly: true }
            {{- end }}
            {{- range $index, $secret := .Values.secrets }}
            - { name: secret-{{ $index }}, mountPath: /run/secrets/drom/{{ $secret }}, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: data
          {{- if .Values.persistence.enabled }}
          persistentVolumeClaim: { claimName: {{ .Values.persistence.existingClaim | default $name | quote }} }
          {{- else }}
          emptyDir: {}
          {{- end }}
        - { name: tmp, emptyDir: {} }
        {{- with $routes }}
        - { name: routes, configMap: { name: {{ . | quote }} } }
        {{- end }}
        {{- range $index, $secret := .Values.secrets }}
        # Mode 0440: libpq refuses a key file that everybody can read.
        - { name: secret-{{ $index }}, secret: { secretName: {{ $secret | quote }}, defaultMode: 288 } }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
