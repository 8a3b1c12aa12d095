image: {repository: example.com/coffer}
networkPolicy:
  enabled: true
  s3From: [{namespaceSelector: {matchLabels: {team: data}}}]
  consoleFrom: []
  egress: [{ports: [{port: 53, protocol: UDP}, {port: 443}]}]
serviceMonitor: {enabled: true}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
