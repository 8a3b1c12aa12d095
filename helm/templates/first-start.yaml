{{- /*
A store is created only within an hour of the installation. Afterwards an empty volume is a lost one,
and its pod can only join a cluster that runs.
*/}}
{{- $name := printf "%s-first-start" (include "coffer.name" .) }}
{{- if or .Release.IsInstall (not (lookup "v1" "ConfigMap" .Release.Namespace $name)) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "coffer.labels" . | nindent 4 }}
  annotations:
    # No part of the release, so that the time does not change with each upgrade.
    helm.sh/hook: pre-install,pre-upgrade
data:
  COFFER_CREATE_STORE_UNTIL: {{ ternary (now | dateModify "1h" | unixEpoch) "0" .Release.IsInstall | quote }}
{{- end }}
