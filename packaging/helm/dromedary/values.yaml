image:
  # Required: where you have pushed the image.
  repository: ""
  # Empty: the chart's appVersion.
  tag: ""
  # sha256:...; wins over the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 1

# Route files and application.properties by file name. They become a ConfigMap at /etc/drom, and a change restarts the pods.
# Helm leaves their {{placeholders}} alone.
files: {}
# In place of files: a ConfigMap of your own. With neither, the routes must be in your image.
existingConfigMap: ""

# Further arguments of `drom run`, such as [--threads, auto].
args: []
logFormat: json

# Variables for {{env:NAME}}. They become a Secret, and a change restarts the pods.
secretEnv: {}
# Names of your own Secrets. Each key is a file /run/secrets/drom/NAME/KEY, and the placeholder {{secret:NAME/KEY}}.
secrets: []
# As in a container's spec.
env: []
envFrom: []

http:
  port: 8080
management:
  port: 9876
  # HTTPS if drom.management.certificateFile is set.
  scheme: HTTP

# The Service leads to the routes' HTTP port only.
service:
  enabled: true
  type: ClusterIP
  port: 80
  annotations: {}

# In seconds. The pod's grace period is their sum and 5 more.
shutdown:
  # Before SIGTERM, so that load balancers stop sending first. Left out before Kubernetes 1.30.
  delay: 5
  # --shutdown-timeout
  timeout: 30
  # drom.http.drainTimeout
  httpDrain: 10

# /var/lib/drom, for SQLite files and the folders of `file:`.
persistence:
  # One pod with a volume claim. An update stops the old pod before it starts the new one.
  enabled: false
  existingClaim: ""
  storageClass: ""
  size: 1Gi
  # Allows SQLite in `files` without a claim. Each pod then has data of its own, which ends with it.
  disposable: false

# The timing of the probes.
startupProbe: { periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 60 }
livenessProbe: { periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 3 }
readinessProbe: { periodSeconds: 5, timeoutSeconds: 3, failureThreshold: 2 }

# With a memory limit, set drom.http.maxBodyMemory and drom.http.maxAnswerMemory below it.
resources:
  requests: { cpu: 100m, memory: 64Mi }

podSecurityContext:
  runAsNonRoot: true
  # On OpenShift set it to null: the cluster chooses user and group.
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: { drop: [ALL] }

# {{service:NAME}} needs true. A Service named drom-http then sets DROM_HTTP_PORT, which the chart's arguments override.
enableServiceLinks: false
serviceAccountName: ""
automountServiceAccountToken: false
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
extraVolumes: []
extraVolumeMounts: []
