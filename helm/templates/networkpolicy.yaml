{{- if .Values.networkPolicy.enabled }}
{{- $rules := list }}
{{- /* A rule with an empty `from` would let everybody in. */}}
{{- range $port, $from := dict "s3" .Values.networkPolicy.s3From "console" .Values.networkPolicy.consoleFrom }}
{{- if $from }}{{ $rules = append $rules (dict "from" $from "ports" (list (dict "port" $port))) }}{{ end }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "coffer.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "coffer.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "coffer.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress: {{- toYaml $rules | nindent 4 }}
  egress: {{- toYaml .Values.networkPolicy.egress | nindent 4 }}
{{- end }}
