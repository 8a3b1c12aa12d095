{{- range $port, $service := .Values.service }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "coffer.name" $ }}{{ if eq $port "console" }}-console{{ end }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "coffer.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $port }}
  annotations: {{- toYaml $service.annotations | nindent 4 }}
spec:
  type: {{ $service.type }}
  selector: {{- include "coffer.selector" $ | nindent 4 }}
  {{- if and (eq $port "console") (not (include "coffer.isCluster" $)) }}
  # This is where a store that is not ready says why. In a cluster, the other nodes do.
  publishNotReadyAddresses: true
  {{- end }}
  ports:
    - {name: {{ $port }}, port: {{ $service.port }}, targetPort: {{ $port }}}
{{- end }}
