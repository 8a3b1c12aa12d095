{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "coffer.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- merge dict .Values.serviceMonitor.labels (include "coffer.labels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "coffer.selector" . | nindent 6 }}
      app.kubernetes.io/component: console
  endpoints:
    - port: console
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      {{- with .Values.tls.existingSecret }}
      scheme: https
      {{- $name := printf "%s.%s.svc" (include "coffer.name" $) $.Release.Namespace }}
      {{- $usual := dict "serverName" $name "ca" (dict "secret" (dict "name" . "key" "ca.crt")) }}
      tlsConfig: {{- $.Values.serviceMonitor.tlsConfig | default $usual | toYaml | nindent 8 }}
      {{- end }}
{{- end }}
