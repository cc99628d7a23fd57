{{/* The variables whose values are the same in all pods. */}}
{{- define "bazaar.variables" -}}
{{- $secrets := "/etc/bazaar/secrets" -}}
{{- with .Values -}}
{{- $defaults := dict "host" "0.0.0.0" "print" "json" -}}
{{- if or .archive.url .archive.claim }}{{ $_ := set $defaults "auto-restore" "true" }}{{ end -}}
{{- range $name, $value := mergeOverwrite $defaults .settings }}
BAZAAR_{{ $name | upper | replace "-" "_" }}: {{ kindIs "slice" $value | ternary (join "," $value) (kindIs "string" $value | ternary $value (toJson $value)) | quote }}
{{- end }}
# The root of a volume belongs to root, so only a folder in it can be private.
BAZAAR_DATA: /data/market
BAZAAR_JOIN: {{ .log | quote }}
BAZAAR_MIN_ACCESS: {{ .access }}
BAZAAR_SECRET_FILE: {{ $secrets }}/secret
BAZAAR_TOKEN_FILE: {{ $secrets }}/token
{{- if regexMatch "^[a-z]+://[^/]*@" .log }}
BAZAAR_LOG_PASSWORD_FILE: {{ $secrets }}/log-password
{{- end }}
{{- if or .create .restore.from }}
BAZAAR_CREATE_ON: {{ include "bazaar.fullname" $ }}-0
BAZAAR_ORDERS: "1"
{{- end }}
{{- if and .create .market }}
BAZAAR_MARKET: /etc/bazaar/market/market.json
{{- end }}
{{- if .tlsSecretName }}
BAZAAR_TLS_CERT: /etc/bazaar/tls/tls.crt
BAZAAR_TLS_KEY: /etc/bazaar/tls/tls.key
{{- end }}
{{- if or .archive.url .archive.claim }}
BAZAAR_ARCHIVE: {{ .archive.url | default "/archive" | quote }}
{{- end }}
{{- if and (not .archive.role) (or .archive.url (hasPrefix "s3://" .restore.from)) }}
AWS_ACCESS_KEY_ID_FILE: {{ $secrets }}/aws-access-key-id
AWS_SECRET_ACCESS_KEY_FILE: {{ $secrets }}/aws-secret-access-key
{{- end }}
{{- with .archive.region }}
AWS_REGION: {{ quote . }}
{{- end }}
{{- with .archive.endpoint }}
AWS_ENDPOINT_URL: {{ quote . }}
{{- end }}
{{- end -}}
{{- end -}}

{{/* What the containers `restore` and `bazaar` have in common. */}}
{{- define "bazaar.container" -}}
image: {{ .Values.image | quote }}
env:
  - name: BAZAAR_HOST_NAME
    valueFrom: { fieldRef: { fieldPath: metadata.name } }
  # A pod has a new address at each start. The others learn it from the engine.
  - name: BAZAAR_HOST_ADDRESS
    valueFrom: { fieldRef: { fieldPath: status.podIP } }
  {{- $variables := include "bazaar.variables" . | fromYaml }}
  {{- with $variables.Error }}{{ fail (printf "The names in `settings` must be flags of `up`: %s" .) }}{{ end }}
  {{- range $name, $value := $variables }}
  {{- /* Kubernetes would replace $(NAME) and $$ in a value. */}}
  - { name: {{ quote $name }}, value: {{ replace "$" "$$" $value | quote }} }
  {{- end }}
  {{- range .Values.extraEnv }}
  {{- if or (hasKey $variables .name) (has .name (list "BAZAAR_HOST_NAME" "BAZAAR_HOST_ADDRESS")) }}
    {{- fail (printf "The chart sets %s itself. Remove it from `extraEnv`, and see values.yaml." .name) }}
  {{- end }}
  - {{ toJson . }}
  {{- end }}
volumeMounts:
  - { name: data, mountPath: /data }
  - { name: tmp, mountPath: /tmp }
  - { name: secrets, mountPath: /etc/bazaar/secrets, readOnly: true }
  {{- if .Values.tlsSecretName }}
  - { name: tls, mountPath: /etc/bazaar/tls, readOnly: true }
  {{- end }}
  {{- if and .Values.create .Values.market }}
  - { name: market, mountPath: /etc/bazaar/market, readOnly: true }
  {{- end }}
  {{- if .Values.archive.claim }}
  - { name: archive, mountPath: /archive }
  {{- end }}
resources: {{ toJson .Values.resources }}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: { drop: [ALL] }
terminationMessagePolicy: FallbackToLogsOnError
{{- end -}}
