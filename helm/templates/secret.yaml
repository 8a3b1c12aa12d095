{{- $name := include "coffer.rootSecret" . }}
{{- if not (or .Values.rootKey.existingSecret (lookup "v1" "Secret" .Release.Namespace $name)) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "coffer.labels" . | nindent 4 }}
  annotations:
    # Made once, and no part of the release: a rollback must not bring back a key that was replaced,
    # and an uninstall keeps it like the volume.
    helm.sh/hook: pre-install,pre-upgrade
data:
  {{ quote .Values.rootKey.key }}: {{ printf "CF%s:%s" (randAlphaNum 18 | upper) (randAlphaNum 40) | b64enc }}
{{- end }}
