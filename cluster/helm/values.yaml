image:
  # Where you have copied the image to.
  repository: thalweg
  # Default: the chart's appVersion.
  tag: ""
  pullSecrets: []

# True only for the first start: nodes with empty volumes then found a cluster.
found: false
# The node of each pod. One whose volume was lost needs a new id.
nodeIds: [1, 2, 3]
# A Secret with ca.pem, secrets.key, backup.key, and nodeN.pem and nodeN.key for each id.
certificates: thalweg-certs

node:
  # Further options of "thalweg serve".
  options: []
  env: []
  # Secrets and ConfigMaps by a name of your choice. Each key becomes the file /etc/thalweg/NAME/KEY, like this:
  #   ldap: {secret: thalweg-ldap}
  #   company: {configMap: company-ca}
  mounts: {}
  resources:
    requests: {cpu: 500m, memory: 1Gi}
  data: {size: 20Gi, storageClass: ""}
  backups: {size: 40Gi, storageClass: ""}
  # No two nodes share a value of this label. Empty allows that, for a trial on one machine.
  spreadBy: kubernetes.io/hostname

runner:
  replicas: 1
  # Lets KEDA add runners to those replicas while jobs wait. See "Scale runners" in docs/guides/runners.md.
  keda:
    enabled: false
    maxReplicas: 10
    # The job types that count. Default: all built-in ones.
    types: []
    # The nodes' name in their certificates. Default: RELEASE.NAMESPACE.svc.
    host: ""
  # A Secret with the key "token". Runners start once it exists.
  tokenSecret: thalweg-runner
  # Further options of "thalweg runner", such as --allow-host.
  options: []
  env: []
  # As for nodes.
  mounts: {}
  resources:
    requests: {cpu: 250m, memory: 512Mi}
  # The folder that jobs may use. It is any volume, such as {persistentVolumeClaim: {claimName: files}}.
  # Default: an emptyDir, which ends with its pod.
  files: {}

# How long a pod may take to stop. A runner finishes its jobs first, which have an hour unless a step sets a timeout.
stopSeconds: 3900
