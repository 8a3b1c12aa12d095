{{- if not .Values.rootKey.existingSecret }}
{{- $name := include "coffer.rootSecret" . }}
{{- $new := printf "CF%s:%s" (randAlphaNum 18 | upper) (randAlphaNum 40) | b64enc }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "coffer.labels" . | nindent 4 }}
  annotations:
    # Like the volume.
    helm.sh/resource-policy: keep
data:
  {{ quote .Values.rootKey.key }}: {{ lookup "v1" "Secret" .Release.Namespace $name | dig "data" .Values.rootKey.key $new }}
{{- end }}
