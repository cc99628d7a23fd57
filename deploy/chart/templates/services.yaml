# For clients: the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "bazaar.fullname" . | quote }}
  labels: {{- include "bazaar.labels" . | nindent 4 }}
  {{- with .Values.serviceAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.serviceType }}
  {{- if ne .Values.serviceType "ClusterIP" }}
  externalTrafficPolicy: {{ .Values.externalTrafficPolicy | default "Local" }}
  {{- end }}
  selector: {{- include "bazaar.selectorLabels" . | nindent 4 }}
  ports:
    - { name: api, port: 8000, targetPort: api }
---
# For monitoring: a name for each pod, also while there is no leader.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "bazaar.fullname" . }}-hosts
  labels: {{- include "bazaar.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "bazaar.selectorLabels" . | nindent 4 }}
  ports:
    - { name: api, port: 8000, targetPort: api }
