image: {repository: example.com/coffer}
tls: {existingSecret: coffer-tls}
serviceMonitor: {enabled: true, labels: {release: prometheus}}
service:
  s3: {type: LoadBalancer, port: 443, annotations: {example.com/internal: "true"}}
settings: {management.url: "https://localhost:9001"}
