{{- if include "coffer.isCluster" . }}
{{- $name := include "coffer.name" . }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "coffer.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "coffer.selector" . | nindent 6 }}
{{- /* One service per pod, because the serviceName of an existing StatefulSet cannot change. */}}
{{- range until (int .Values.replicas) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "coffer.labels" $ | nindent 4 }}
    app.kubernetes.io/component: node
spec:
  clusterIP: None
  # Nodes must find each other in order to become ready.
  publishNotReadyAddresses: true
  selector: {{- include "coffer.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}
  ports:
    - {name: cluster, port: 9002, protocol: UDP}
{{- end }}
{{- $secret := include "coffer.clusterSecret" . }}
{{- if not (or (.Values.clusterKey).existingSecret (lookup "v1" "Secret" .Release.Namespace $secret)) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "coffer.labels" . | nindent 4 }}
  annotations:
    # Not part of the release, so that a rollback does not bring back a rotated key.
    helm.sh/hook: pre-install,pre-upgrade
data:
  {{ include "coffer.clusterKeyEntry" . }}: {{ randBytes 32 | sha256sum | b64enc }}
{{- end }}
{{- end }}
