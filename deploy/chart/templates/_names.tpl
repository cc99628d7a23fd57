{{/*
The name of the StatefulSet and of the Service: the release's name, or RELEASE-CHART in a subchart, whose parent may use the former.
A subchart that is installed under the release's name keeps it, because a renamed StatefulSet would get empty volumes.
*/}}
{{- define "bazaar.fullname" -}}
{{- if .Values.fullnameOverride -}}
  {{- .Values.fullnameOverride -}}
{{- else if not (or .Values.nameOverride (contains "/charts/" .Template.BasePath)) -}}
  {{- .Release.Name -}}
{{- else if lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "spec" "selector" "matchLabels" "app.kubernetes.io/name" "" | eq "bazaar" -}}
  {{- .Release.Name -}}
{{- else -}}
  {{- .Release.Name }}-{{ .Values.nameOverride | default .Chart.Name | lower | replace "_" "-" -}}
{{- end -}}
{{- end -}}

{{/* Kubernetes lets no upgrade change a selector. Under the release's name it is therefore the same for every alias. */}}
{{- define "bazaar.selectorLabels" -}}
{{- $hasReleaseName := eq (include "bazaar.fullname" .) .Release.Name -}}
app.kubernetes.io/name: {{ $hasReleaseName | ternary "bazaar" (.Values.nameOverride | default .Chart.Name) | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "bazaar.labels" -}}
{{ include "bazaar.selectorLabels" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}
