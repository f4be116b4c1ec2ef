{{- define "troupe.name" -}}
{{- .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/* Not empty if clients need both TLS and a login or a certificate. */}}
{{- define "troupe.isSecure" -}}
{{- if and .Values.tls.secretName (or .Values.sasl.secretName .Values.tls.requireClientCertificate) }}true{{ end }}
{{- end }}

{{/* Not empty if the brokers have one. An upgrade with --reuse-values may lack the whole value. */}}
{{- define "troupe.hasJournalVolume" -}}
{{- if (.Values.journal | default dict).size }}true{{ end }}
{{- end }}

{{/* Not empty if the brokers have one. An upgrade with --reuse-values may lack the whole value. */}}
{{- define "troupe.hasHttpListener" -}}
{{- if (.Values.httpListener | default dict).enabled }}true{{ end }}
{{- end }}

{{/* Not empty if `options` turns on the node option `name`, or if a variable in `extraEnv` may do so. */}}
{{- define "troupe.isOptionOn" -}}
{{- range $given, $value := .root.Values.options }}
  {{- if and (eq (replace "." "_" $given) $.name) $value (ne (toString $value | lower) "false") }}true{{ end }}
{{- end }}
{{- range .root.Values.extraEnv }}
  {{- if hasSuffix (print "_" (upper $.name)) (toString .name) }}true{{ end }}
{{- end }}
{{- end }}

{{/* Not empty if the nodes enforce ACLs. */}}
{{- define "troupe.hasAuthorizer" -}}
{{- if and .Values.sasl.secretName .Values.sasl.acls }}true{{ end }}
{{- include "troupe.isOptionOn" (dict "root" . "name" "authorizer_enable") }}
{{- include "troupe.isOptionOn" (dict "root" . "name" "authorizer_class_name") }}
{{- end }}

{{/* The top of troupe.toml. */}}
{{- define "troupe.options" -}}
{{- $v := .Values }}
{{- $all := dict "data_directory" "/var/lib/troupe" "tls_directory" "/etc/troupe/certs" }}
{{- if $v.sasl.secretName }}
  {{- $_ := set $all "security_protocol" (empty $v.tls.secretName | ternary "SASL_PLAINTEXT" "SASL_SSL") }}
  {{- $_ = set $all "bootstrap_user" $v.sasl.user }}
  {{- $_ = set $all "bootstrap_password_file" "/etc/troupe/sasl/password" }}
  {{- $_ = set $all "authorizer_enable" $v.sasl.acls }}
  {{- if $v.sasl.acls }}
    {{- $_ = set $all "super_users" (prepend $v.sasl.superUsers (print "User:" $v.sasl.user)) }}
  {{- end }}
{{- else if $v.tls.secretName }}
  {{- $_ := set $all "security_protocol" "SSL" }}
{{- end }}
{{- if $v.tls.secretName }}
  {{- $_ := set $all "ssl_certificate_file" "/etc/troupe/tls/tls.crt" }}
  {{- $_ = set $all "ssl_key_file" "/etc/troupe/tls/tls.key" }}
{{- end }}
{{- if $v.tls.requireClientCertificate }}
  {{- $_ := set $all "ssl_client_auth" "required" }}
  {{- $_ = set $all "ssl_ca_file" "/etc/troupe/tls/ca.crt" }}
{{- end }}
{{- if $v.racks.enabled }}{{ $_ := set $all "rack" "${POD_ZONE}" }}{{ end }}
{{- with $v.objectStore.url }}{{ $_ := set $all "object_store" . }}{{ end }}
{{- with $v.objectStore.endpoint }}{{ $_ := set $all "object_store_endpoint" . }}{{ end }}
{{- with $v.objectStore.region }}{{ $_ := set $all "object_store_region" . }}{{ end }}
{{- with $v.objectStore.deletionDelay }}{{ $_ := set $all "remote_deletion_delay_ms" . }}{{ end }}
{{- range $given, $value := $v.options }}
  {{- $name := replace "." "_" $given }}
  {{- if or (hasKey $all $name) (regexMatch "^(log_dirs?|listen|.*listeners?)$" $name) }}
    {{- fail (printf "options.%s cannot be set: the chart or another value sets %s" $given $name) }}
  {{- end }}
  {{- $_ := set $all $name $value }}
{{- end }}
{{- if ($v.actorSecrets | default dict).secretName }}
  {{- $directories := list "/etc/troupe/secrets" }}
  {{- with $all.file_directories }}{{ $directories = concat $directories (kindIs "string" . | ternary (splitList "," (toString .)) .) }}{{ end }}
  {{- $_ := set $all "file_directories" $directories }}
{{- end }}
{{- if include "troupe.hasHttpListener" . }}
  {{- /* A listener without logins takes only these host names. */}}
  {{- $service := include "troupe.name" . }}
  {{- $hosts := list $service }}
  {{- range list "" ".svc" ".svc.cluster.local" }}{{ $hosts = append $hosts (print $service ".${POD_NAMESPACE}" .) }}{{ end }}
  {{- with $all.admin_allowed_hosts }}{{ $hosts = concat $hosts (kindIs "string" . | ternary (splitList "," (toString .)) .) }}{{ end }}
  {{- $_ := set $all "admin_allowed_hosts" $hosts }}
{{- end }}
{{- range $name, $value := $all }}
{{ $name }} = {{ toJson $value }}
{{- end }}
{{- end }}

{{/* A [[node]] entry for `count` pods of the StatefulSet `set`, from `id` on. */}}
{{- define "troupe.nodes" -}}
{{- $v := .root.Values }}
{{- $domain := print .set "-nodes.${POD_NAMESPACE}.svc" }}
{{- $any := ternary "::" "0.0.0.0" (eq (toString $v.ipv6) "true") }}
{{- $anyPort := ternary "[::]:" "0.0.0.0:" (eq $any "::") }}
{{- $insecure := empty (include "troupe.isSecure" .root) }}

[[node]]
name = "{{ .set }}-"
id = {{ .id }}
count = {{ .count }}
roles = "{{ .roles }}"
host = "{name}"
{{- if ne .roles "worker" }}
{{- if include "troupe.hasJournalVolume" .root }}
journal_directory = "/var/lib/troupe-journal"
{{- end }}
{{- if $v.external.host }}
{{- $pod := print .set "-" .id }}
{{- $port := eq $v.external.type "NodePort" | ternary (add $v.external.firstNodePort .id) 9094 }}
listeners = [
  { host = "{{ $any }}", port = 9092, insecure = {{ $insecure }}, advertised_host = "{{ $pod }}.{{ $domain }}" },
  { name = "EXTERNAL", host = "{{ $any }}", port = 9094, insecure = {{ $insecure }}, advertised_host = "{{ replace "{name}" $pod $v.external.host }}", advertised_port = {{ $port }} },
]
{{- else }}
listen = "{{ $anyPort }}9092{{ if $insecure }},insecure{{ end }},advertised={name}.{{ $domain }}:9092"
{{- end }}
{{- if $v.schemaRegistry.enabled }}
schema_registry_listener = "{{ $anyPort }}8081{{ if $v.tls.secretName }},tls{{ end }}{{ if $insecure }},insecure{{ end }}"
{{- end }}
{{- if include "troupe.hasHttpListener" .root }}
http_listener = "{{ $anyPort }}8080{{ if $v.tls.secretName }},tls{{ end }}{{ if $insecure }},insecure{{ end }}"
{{- end }}
{{- end }}
peer_listener = "{{ $anyPort }}9192"
advertised_peer_listener = "{name}.{{ $domain }}:9192"
admin_listener = "{{ $anyPort }}9644,insecure"
{{- end }}

{{/* The entries of the brokers from `id` on. With external access, each has its own. */}}
{{- define "troupe.brokers" -}}
{{- $entry := set (omit . "set") "set" (include "troupe.name" .root) }}
{{- if .root.Values.external.host }}
  {{- range until (int .count) }}
    {{- include "troupe.nodes" (set (set $entry "count" 1) "id" (add $.id .)) }}
  {{- end }}
{{- else if .count }}
  {{- include "troupe.nodes" $entry }}
{{- end }}
{{- end }}

{{/* The part of troupe.toml whose change restarts the pods. Adding brokers or workers does not. */}}
{{- define "troupe.sharedConfig" -}}
{{- include "troupe.options" . | trim }}
{{- include "troupe.brokers" (dict "root" . "id" 0 "count" .Values.controllers "roles" "both") }}
{{- end }}
