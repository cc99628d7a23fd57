# docs/operate/containers.md#exact-rules shows how to install, upgrade and recover.

# Objects have the release's name, or RELEASE-bazaar in a subchart. `nameOverride` gives RELEASE-NAME, and `fullnameOverride` any name.
# Do not rename an installed release: its pods would get empty volumes.
nameOverride: ""
fullnameOverride: ""
# A parent chart may also set `enabled`, for its `condition: bazaar.enabled`.

# Required: the image that you built from deploy/Containerfile, with its tag.
image: ""
# Names of Secrets.
imagePullSecrets: []

# Required: the engine of the log, as etcd://HOST,HOST,HOST/NAME or postgres://USER@HOST,HOST/DATABASE. No password.
log: ""

# Required: the name of a Secret with these keys. All its keys are files in /etc/bazaar/secrets, so `log` can name a `ca` there.
#   secret                                      64 hexadecimal digits; it must never change
#   token                                       may do everything
#   log-password                                if `log` names a user
#   aws-access-key-id, aws-secret-access-key    if `archive.url` or `restore.from` is on S3, without `archive.role`
secretName: ""

# The first pod creates the market if neither the engine nor the archive has it. Without an archive, set it only for the installation.
create: false
# With `create`: the text of a market file (--set-file market=FILE). Empty: the example market `stocks`.
market: ""

# Only for the installation, instead of `create`: the first pod restores the market.
restore:
  # s3://BUCKET/PATH, or a path below /archive.
  from: ""
  # A time, as for `bazaar restore --until`. Empty: the newest state.
  until: ""

# open, shop or private. A start makes the market at least this strict. To loosen it, also run `bazaar access`.
access: shop

# The name of a Secret of the type kubernetes.io/tls. Empty: plain HTTP.
tlsSecretName: ""

# At most one of `url` and `claim`. With an archive, pods run with --auto-restore, and all their volumes may be lost at once.
archive:
  # s3://BUCKET/PATH
  url: ""
  region: ""
  # Of an S3 service other than Amazon's.
  endpoint: ""
  # true: the Secret has no keys for S3. The pods have a role through `serviceAccountName`, or credentials in `extraEnv`.
  role: false
  # The name of a PersistentVolumeClaim that all pods can mount (ReadWriteMany). It appears as /archive.
  claim: ""

# Further flags of `up`, such as { frontends: 2, archive-keep: 14, allow-origin: [https://shop.example] }.
settings: {}
# Further variables, as in a container's `env`: [{ name: AWS_S3_ADDRESSING_STYLE, value: virtual }].
extraEnv: []
# An existing ServiceAccount for the pods, such as one with a role for S3.
serviceAccountName: ""

hosts: 3
# Each host's volume. Kubernetes lets no upgrade change these.
storage:
  size: 10Gi
  className: ""
resources:
  requests: { cpu: 500m, memory: 1.5Gi }
serviceType: ClusterIP
# For NodePort and LoadBalancer. Local keeps the clients' addresses, which limits need, but only nodes with a pod answer.
# With Cluster, all clients that arrive through one node share a limit.
externalTrafficPolicy: Local
# Of the Service for clients.
serviceAnnotations: {}
podAnnotations: {}
podLabels: {}
# Empty: the pods prefer different nodes.
affinity: {}
# A constraint without a `labelSelector` counts this market's pods.
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
