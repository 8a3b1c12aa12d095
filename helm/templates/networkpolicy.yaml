{{- if .Values.networkPolicy.enabled }}
{{- $rules := list }}
{{- /* A rule with an empty `from` would let everybody in. */}}
{{- range $port, $from := dict "s3" .Values.networkPolicy.s3From "console" .Values.networkPolicy.consoleFrom }}
{{- if $from }}{{ $rules = append $rules (dict "from" $from "ports" (list (dict "port" $port))) }}{{ end }}
{{- end }}
{{- if (.Values.controller).enabled }}
{{- $controller := list (dict "podSelector" (dict "matchLabels" (include "coffer.controller.selector" . | fromYaml))) }}
{{- $rules = append $rules (dict "from" $controller "ports" (list (dict "port" "console"))) }}
{{- end }}
{{- $egress := .Values.networkPolicy.egress }}
{{- if include "coffer.isCluster" . }}
{{- $nodes := list (dict "podSelector" (dict "matchLabels" (include "coffer.selector" . | fromYaml))) }}
{{- $ports := list (dict "port" 9002 "protocol" "UDP") }}
{{- $dns := list (dict "port" 53 "protocol" "UDP") (dict "port" 53 "protocol" "TCP") }}
{{- $rules = append $rules (dict "from" $nodes "ports" $ports) }}
{{- $egress = concat $egress (list (dict "to" $nodes "ports" $ports) (dict "ports" $dns)) }}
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
  egress: {{- toYaml $egress | nindent 4 }}
{{- end }}
