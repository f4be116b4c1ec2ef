{{/* A value as TOML, on one line. Text is literal: it has no variables. */}}
{{- define "troupe.toml" -}}
{{- $items := list }}
{{- if kindIs "map" . }}
  {{- range $key, $value := . }}
    {{- if kindIs "invalid" $value }}{{ fail (printf "topology: %s has no value" $key) }}{{ end }}
    {{- $name := regexMatch "^\\w+$" $key | ternary $key (include "troupe.toml" $key) }}
    {{- $items = append $items (print $name " = " (include "troupe.toml" $value)) }}
  {{- end }}
  {{- print "{" (join ", " $items) "}" }}
{{- else if kindIs "slice" . }}
  {{- range . }}{{ $items = append $items (include "troupe.toml" .) }}{{ end }}
  {{- print "[" (join ", " $items) "]" }}
{{- else }}
  {{- toRawJson . | replace "${" "$${" }}
{{- end }}
{{- end }}

{{/* topology.toml, with a line for each entry. Empty without entries. An upgrade with --reuse-values may lack the whole value. */}}
{{- define "troupe.topology" -}}
{{- range $section := list "topic" "user" "acl" "quota" "group" "actor" }}
{{- with get ($.Values.topology | default dict) (print $section "s") }}
{{ $section }} = [
  {{- range $entry := . }}
  {{- if eq $section "user" }}
    {{- $file := printf "/etc/troupe/user-%s/%s" .secretName (.secretKey | default "password") }}
    {{- $entry = set (omit . "secretName" "secretKey") "password_file" $file }}
  {{- end }}
  {{ include "troupe.toml" $entry }},
  {{- end }}
]
{{- end }}
{{- end }}
{{- end }}

{{/* How the hook connects. It adds the password itself. */}}
{{- define "troupe.clientProperties" -}}
{{- $v := .Values -}}
security.protocol={{ if $v.sasl.secretName }}SASL_{{ end }}{{ empty $v.tls.secretName | ternary "PLAINTEXT" "SSL" }}
{{- if $v.sasl.secretName }}
{{- $enabled := pick ($v.options | default dict) "sasl_enabled_mechanisms" "sasl.enabled.mechanisms" | toJson | upper }}
sasl.mechanism={{ regexFind "SCRAM-SHA-[0-9]+|PLAIN" $enabled | default "SCRAM-SHA-512" }}
{{- end }}
{{- if $v.tls.secretName }}
ssl.ca.location=/tmp/trusted.pem
{{- end }}
{{- if $v.topology.clientSecretName }}
ssl.certificate.location=/etc/troupe/client/tls.crt
ssl.key.location=/etc/troupe/client/tls.key
{{- end }}
{{- end }}
