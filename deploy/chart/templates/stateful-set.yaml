{{- include "bazaar.checks" . }}
{{- $scheme := .Values.tlsSecretName | empty | ternary "HTTP" "HTTPS" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "bazaar.fullname" . | quote }}
  labels: {{- include "bazaar.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.hosts }}
  serviceName: {{ include "bazaar.fullname" . }}-hosts
  # A pod is ready only if there is a leader, and one with an empty volume may need another's state. So no pod may wait for another.
  podManagementPolicy: Parallel
  # Gives a new replica time to write its copy to disk, and load balancers time to add the pod.
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "bazaar.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "bazaar.selectorLabels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      # The variables of a Service named bazaar would look like settings.
      enableServiceLinks: false
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      # Bazaar does not call Kubernetes. EKS mounts the token for a role separately.
      automountServiceAccountToken: false
      # `drain` takes at most 20 seconds, and the stop after it 10.
      terminationGracePeriodSeconds: 45
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- $ownPods := dict "matchLabels" (include "bazaar.selectorLabels" $ | fromYaml) }}
        {{- range . }}
        - {{ set (deepCopy .) "labelSelector" (.labelSelector | default $ownPods) | toJson }}
        {{- end }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "bazaar.selectorLabels" . | nindent 20 }}
      {{- end }}
      {{- if .Values.restore.from }}
      initContainers:
        - name: restore
          # Only in the first pod, and only once. `restore` refuses an engine that has a market.
          command:
            - sh
            - -c
            - |
              [ "$BAZAAR_HOST_NAME" = "$BAZAAR_CREATE_ON" ] || exit 0
              [ -e "$BAZAAR_DATA/cluster.json" ] || exec bazaar restore "$@"
              echo "not restored: this volume has a market"
            - restore
          args:
            - {{ quote .Values.restore.from }}
            {{- with .Values.restore.until }}
            - {{ printf "--until=%s" . | quote }}
            {{- end }}
          {{- include "bazaar.container" . | nindent 10 }}
      {{- end }}
      containers:
        - name: bazaar
          {{- if not .Values.settings.host }}
          # Probes and Services use the pod's address, which may be IPv6. Listening on :: would fail on a node without IPv6.
          command:
            - sh
            - -c
            - |
              case "$BAZAAR_HOST_ADDRESS" in *:*) export BAZAAR_HOST=:: ;; esac
              exec bazaar "$@"
            - bazaar
          {{- end }}
          args: [up]
          {{- include "bazaar.container" . | nindent 10 }}
          ports:
            - { name: api, containerPort: 8000 }
          # Ten minutes, because a pod may have to wait for the one that creates or restores the market.
          startupProbe:
            httpGet: { path: /livez, port: api, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          # Needs no leader: restarting pods would not fix the engine.
          livenessProbe:
            httpGet: { path: /livez, port: api, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Passes once the pod has the orders, so that no rollout deletes the last copy.
          # Outlasts an election, during which all pods answer 503 and orders wait.
          readinessProbe:
            httpGet: { path: /readyz/rollout, port: api, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 4
          lifecycle:
            preStop:
              exec: { command: [bazaar, drain] }
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: secrets
          secret: { secretName: {{ quote .Values.secretName }}, defaultMode: 288 } # 0440
        {{- with .Values.tlsSecretName }}
        - name: tls
          secret: { secretName: {{ quote . }}, defaultMode: 288 }
        {{- end }}
        {{- if and .Values.create .Values.market }}
        - name: market
          configMap: { name: {{ include "bazaar.fullname" . }}-market }
        {{- end }}
        {{- with .Values.archive.claim }}
        - name: archive
          persistentVolumeClaim: { claimName: {{ quote . }} }
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ quote .Values.storage.size }} }
