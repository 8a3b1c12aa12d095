image: {repository: example.com/coffer, tag: "1", pullPolicy: Always, pullSecrets: [pull]}
persistence: {drives: 3, size: 2Ti, storageClass: fast}
settings:
  s3: {region: eu-1, block_public_access: false}
  audit.max_entries: 1000000
  trusted_proxies: [10.0.0.0/8, 192.168.0.1]
  management.names: [console.example.com]
shutdownGraceSeconds: 60
extraVolumes: [{name: backup, persistentVolumeClaim: {claimName: backup}}]
extraVolumeMounts: [{name: backup, mountPath: /backup}]
podAnnotations: {example.com/owner: data}
podLabels: {team: data}
nodeSelector: {disk: nvme}
tolerations: [{key: storage, operator: Exists}]
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [a]}]}]
priorityClassName: storage
