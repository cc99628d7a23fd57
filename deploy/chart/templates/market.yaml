{{- if and .Values.create .Values.market }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "bazaar.fullname" . }}-market
  labels: {{- include "bazaar.labels" . | nindent 4 }}
data:
  market.json: {{ toJson .Values.market }}
{{- end }}
