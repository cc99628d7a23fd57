{{/* Refuses values that values.schema.json cannot, or not with a helpful message. */}}
{{- define "bazaar.checks" -}}
{{- $fullname := include "bazaar.fullname" . -}}
{{- if and (gt (len $fullname) 52) (ne $fullname .Release.Name) -}}
  {{- fail (printf "The name %s is too long for a StatefulSet. Set `fullnameOverride` to at most 52 characters." $fullname) -}}
{{- end -}}
{{- range $label, $_ := include "bazaar.selectorLabels" . | fromYaml -}}
  {{- if hasKey ($.Values.podLabels | default dict) $label -}}
    {{- fail (printf "The chart selects its pods by %s. Remove it from `podLabels`." $label) -}}
  {{- end -}}
{{- end -}}
{{- with .Values -}}
{{- if not .image }}{{ fail "Set `image` to the image that you built from deploy/Containerfile." }}{{ end -}}
{{- if not .secretName }}{{ fail "Set `secretName` to a Secret with the keys `secret` and `token`." }}{{ end -}}
{{- if not (regexMatch "^(etcd|postgres|postgresql)://" .log) -}}
  {{- fail "Set `log` to the address of your engine: etcd://HOST,HOST,HOST or postgres://USER@HOST,HOST/DATABASE." -}}
{{- end -}}
{{- if regexMatch "^[a-z]+://[^/@]*:[^/]*@" .log -}}
  {{- fail "`log` has a password, which everybody who can list pods would see. Move it to the key `log-password` of the Secret." -}}
{{- end -}}
{{- if and .create .restore.from }}{{ fail "`create` and `restore.from` both make the market. Set only one." }}{{ end -}}
{{- if and .restore.until (not .restore.from) }}{{ fail "`restore.until` needs `restore.from`." }}{{ end -}}
{{- if and .restore.from (not (hasPrefix "s3://" .restore.from)) (not .archive.claim) -}}
  {{- fail "`restore.from` must begin with s3://, or be a path below /archive, where `archive.claim` is mounted." -}}
{{- end -}}
{{- if and .archive.url .archive.claim }}{{ fail "A market has one archive. Set `archive.url` or `archive.claim`." }}{{ end -}}
{{- if and .archive.url (not (hasPrefix "s3://" .archive.url)) -}}
  {{- fail "`archive.url` must begin with s3://. For a directory, set `archive.claim`." -}}
{{- end -}}
{{- range $name, $_ := .settings -}}
  {{- if has $name (list "data" "port" "log" "join" "create-on" "market" "orders" "host-name" "host-address" "access" "min-access" "archive" "tls-cert" "tls-key" "secret" "token" "log-password") -}}
    {{- fail (printf "The chart sets `%s` itself. Remove it from `settings`, and see values.yaml." $name) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
