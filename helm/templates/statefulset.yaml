{{- $scheme := ternary "HTTP" "HTTPS" (empty .Values.tls.existingSecret) -}}
{{- $drives := include "coffer.drives" . | splitList "," -}}
{{- $isCluster := include "coffer.isCluster" . -}}
{{- $stopWait := ternary 0 (int .Values.stopWaitSeconds) (empty $isCluster) -}}
{{- if and $isCluster .Values.persistence.existingClaim -}}
{{- fail "persistence.existingClaim would give all replicas the same volume: bind it to the claim of the first pod instead" -}}
{{- end -}}
{{- include "coffer.checkMembers" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "coffer.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "coffer.labels" . | nindent 4 }}
  {{- with .Values.removedPods }}
  annotations:
    # For admission-policy.yaml.
    coffer/removed-pods: {{ join "," . | quote }}
  {{- end }}
spec:
  replicas: {{ .Values.replicas | default 1 }}
  serviceName: {{ include "coffer.name" . }}
  # Otherwise a pod with wrong settings, which never gets ready, is not replaced by the next upgrade.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "coffer.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "coffer.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations: {{- toYaml .Values.podAnnotations | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Closing the store takes 30 s at most. A node of a cluster first waits for balancers and hands over.
      terminationGracePeriodSeconds: {{ add $stopWait .Values.shutdownGraceSeconds (ternary 35 45 (empty $isCluster)) }}
      securityContext: {{- .Values.podSecurityContext | default dict | toYaml | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- range $key, $value := pick .Values "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- with $value }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      {{- if and $isCluster (not .Values.affinity) }}
      # Two nodes on one machine would fail together, which the cluster cannot know.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "coffer.selector" . | nindent 18 }}
      {{- end }}
      containers:
        - name: coffer
          image: "{{ required "set image.repository to where you pushed the image of `make image`" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          env: {{- include "coffer.env" . | trim | nindent 12 }}
          envFrom:
            - configMapRef: {name: {{ include "coffer.name" . }}-first-start, optional: true}
          ports:
            - {name: s3, containerPort: 9000}
            - {name: console, containerPort: 9001}
            {{- if $isCluster }}
            - {name: cluster, containerPort: 9002, protocol: UDP}
            {{- end }}
          # No startup probe: /livez answers from the first moment, however long the start takes.
          livenessProbe:
            httpGet: {path: /livez, port: console, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: console, scheme: {{ $scheme }}}
            {{- /* A drained node serves for only 5 s after it has become unready. */}}
            periodSeconds: {{ ternary 2 1 (empty $isCluster) }}
            timeoutSeconds: 5
            failureThreshold: 3
          {{- if $stopWait }}
          # A rollout goes on once the last pod is ready, which can be before its shards are rebuilt.
          lifecycle:
            preStop:
              exec: {command: [coffer, node, can-stop, --wait, {{ quote $stopWait }}]}
          {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{- .Values.resources | default dict | toYaml | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            {{- range $drives }}
            - {name: {{ . }}, mountPath: /{{ . }}}
            {{- end }}
            - {name: root-key, mountPath: /run/secrets/root, readOnly: true}
            {{- if $isCluster }}
            - {name: cluster-key, mountPath: /run/secrets/cluster, readOnly: true}
            {{- end }}
            {{- if .Values.storeKey.existingSecret }}
            - {name: store-key, mountPath: /run/secrets/store, readOnly: true}
            {{- end }}
            {{- if .Values.tls.existingSecret }}
            # The whole folder: a file that is mounted by subPath is never renewed.
            - {name: tls, mountPath: /run/secrets/tls, readOnly: true}
            {{- end }}
            {{- if (.Values.oidc).existingSecret }}
            - {name: oidc, mountPath: /run/secrets/oidc, readOnly: true}
            {{- end }}
            {{- if (.Values.github).existingSecret }}
            - {name: github, mountPath: /run/secrets/github, readOnly: true}
            {{- end }}
            {{- if (.Values.ldap).existingSecret }}
            - {name: ldap, mountPath: /run/secrets/ldap, readOnly: true}
            {{- end }}
            {{- if include "coffer.caVolume" . }}
            - {name: extra-ca, mountPath: /run/secrets/ca, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: root-key
          secret:
            secretName: {{ include "coffer.rootSecret" . | quote }}
            items: [{key: {{ quote .Values.rootKey.key }}, path: key}]
        {{- if $isCluster }}
        - name: cluster-key
          secret:
            secretName: {{ include "coffer.clusterSecret" . | quote }}
            items: [{key: {{ include "coffer.clusterKeyEntry" . }}, path: key}]
        {{- end }}
        {{- with .Values.storeKey.existingSecret }}
        - name: store-key
          secret:
            secretName: {{ quote . }}
            items: [{key: {{ quote $.Values.storeKey.key }}, path: key}]
        {{- end }}
        {{- with .Values.tls.existingSecret }}
        - name: tls
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with (.Values.oidc).existingSecret }}
        - name: oidc
          secret:
            secretName: {{ quote . }}
            items: [{key: {{ quote $.Values.oidc.key }}, path: secret}]
        {{- end }}
        {{- with (.Values.github).existingSecret }}
        - name: github
          secret:
            secretName: {{ quote . }}
            items: [{key: {{ quote $.Values.github.key }}, path: secret}]
        {{- end }}
        {{- with (.Values.ldap).existingSecret }}
        - name: ldap
          secret:
            secretName: {{ quote . }}
            items: [{key: {{ quote $.Values.ldap.key }}, path: password}]
        {{- end }}
        {{- with include "coffer.caVolume" . }}
        - name: extra-ca
          {{- nindent 10 . }}
        {{- end }}
        {{- with .Values.persistence.existingClaim }}
        - name: data
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- with ternary $drives (rest $drives) (empty .Values.persistence.existingClaim) }}
  volumeClaimTemplates:
    # Without labels of a version: this part of a StatefulSet can never be changed.
    {{- range . }}
    - metadata: {name: {{ . }}}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $.Values.persistence.size }}}
    {{- end }}
  {{- end }}
