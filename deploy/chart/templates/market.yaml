{{- if and .Values.create .Values.market }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-market
  labels: {{- include "bazaar.labels" . | nindent 4 }}
data:
  market.json: {{ toJson .Values.market }}
{{- end }}
