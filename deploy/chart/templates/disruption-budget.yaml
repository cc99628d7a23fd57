apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "bazaar.fullname" . | quote }}
  labels: {{- include "bazaar.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "bazaar.selectorLabels" . | nindent 6 }}
