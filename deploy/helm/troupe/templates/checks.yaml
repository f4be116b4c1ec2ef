{{- /* What the schema cannot express. */}}
{{- $v := .Values }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" (include "troupe.name" $)) }}
  {{- fail "the release's name, or fullnameOverride, becomes part of host names: start it with a letter, and use up to 40 letters, digits and dashes" }}
{{- end }}
{{- if lt (int $v.replicas) (int $v.controllers) }}
  {{- fail (printf "replicas is %v, but controllers is %v: each controller is one of the replicas" $v.replicas $v.controllers) }}
{{- end }}
{{- if include "troupe.hasJournalVolume" . }}
  {{- if hasKey ($v.options | default dict) "journal_directory" }}
    {{- fail "options.journal_directory cannot be set beside journal.size" }}
  {{- end }}
{{- else if ($v.journal | default dict).className }}
  {{- fail "journal.className needs journal.size" }}
{{- end }}
{{- if and $v.tls.requireClientCertificate (not $v.tls.secretName) }}
  {{- fail "tls.requireClientCertificate needs tls.secretName" }}
{{- end }}
{{- if and $v.schemaRegistry.enabled $v.sasl.secretName (not $v.tls.secretName) }}
  {{- fail "the schema registry accepts passwords only over TLS: set tls.secretName" }}
{{- end }}
{{- if and (include "troupe.hasHttpListener" .) $v.sasl.secretName (not $v.tls.secretName) }}
  {{- fail "the HTTP listener accepts passwords only over TLS: set tls.secretName" }}
{{- end }}
{{- if not $v.objectStore.url }}
  {{- if $v.objectStore.deletionDelay }}
    {{- fail "objectStore.deletionDelay needs objectStore.url" }}
  {{- end }}
  {{- $allowsBuckets := pick ($v.options | default dict) "allowed_urls" "allowed.urls" | toJson | contains "s3://" }}
  {{- if and (not $allowsBuckets) (or $v.objectStore.endpoint $v.objectStore.region $v.objectStore.secretName) }}
    {{- fail "the values in objectStore need objectStore.url, or a bucket in options.allowed_urls" }}
  {{- end }}
{{- end }}
{{- if $v.external.host }}
  {{- if not (or (include "troupe.isSecure" .) $v.external.insecure) }}
    {{- fail "external access needs tls.secretName, and sasl.secretName or tls.requireClientCertificate; or else external.insecure" }}
  {{- end }}
  {{- if and (eq $v.external.type "LoadBalancer") (not (contains "{name}" $v.external.host)) }}
    {{- fail "each broker has its own load balancer, so external.host must contain {name}" }}
  {{- end }}
  {{- if and (eq $v.external.type "NodePort") $v.external.sourceRanges }}
    {{- fail "external.sourceRanges needs the type LoadBalancer: a node port hides the client's address" }}
  {{- end }}
{{- else if or (eq $v.external.type "NodePort") $v.external.annotations $v.external.sourceRanges $v.external.insecure }}
  {{- fail "the values in external need external.host" }}
{{- end }}
{{- if include "troupe.topology" . }}
  {{- if and $v.tls.requireClientCertificate (not $v.topology.clientSecretName) }}
    {{- fail "with tls.requireClientCertificate, the topology needs a certificate: set topology.clientSecretName" }}
  {{- end }}
  {{- if and $v.topology.clientSecretName (not $v.tls.secretName) }}
    {{- fail "topology.clientSecretName needs tls.secretName" }}
  {{- end }}
  {{- $hasAuthorizer := include "troupe.hasAuthorizer" . }}
  {{- if and $v.topology.acls (not $hasAuthorizer) }}
    {{- fail "topology.acls needs an authorizer: set sasl.secretName, and leave sasl.acls on" }}
  {{- end }}
  {{- /* The workers' own image may have its own type of that name. */}}
  {{- $hasScripts := or (include "troupe.isOptionOn" (dict "root" . "name" "allow_scripts")) (and $v.workers.replicas $v.workers.image) }}
  {{- range $v.topology.actors }}
    {{- if and (eq (toString .type) "lua") (not $hasScripts) }}
      {{- fail (printf "the actor %v is a script: set options.allow_scripts to true" .name) }}
    {{- end }}
    {{- if and (has (toString .type) (list "postgres_source" "postgres_sink" "file_sink")) (.options | default dict).url }}
      {{- if not (include "troupe.isOptionOn" (dict "root" $ "name" "allowed_urls")) }}
        {{- fail (printf "the actor %v has a url: list that in options.allowed_urls" .name) }}
      {{- end }}
    {{- end }}
    {{- if and .grant_acls (not $hasAuthorizer) }}
      {{- fail (printf "grant_acls of the actor %v needs an authorizer: set sasl.secretName, and leave sasl.acls on" .name) }}
    {{- end }}
    {{- /* The hook's file lacks the nodes' options, so such a grant would go to User:native. */}}
    {{- if and .grant_acls (not .principal) (include "troupe.isOptionOn" (dict "root" $ "name" "native_principal")) }}
      {{- fail (printf "grant_acls of the actor %v does not follow the option native_principal: set the actor's principal" .name) }}
    {{- end }}
  {{- end }}
  {{- range $v.topology.users }}
    {{- if and $v.sasl.secretName (eq .name $v.sasl.user) }}
      {{- fail (printf "topology.users cannot have %s: that is sasl.user, who applies the topology" .name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "troupe.name" $) }}
  {{- $controllers := dig "metadata" "annotations" "troupe/controllers" "3" . }}
  {{- if ne (int $controllers) (int $v.controllers) }}
    {{- fail (printf "controllers cannot change from %s: use `troupe cluster add-controller` and `remove-controller`" $controllers) }}
  {{- end }}
  {{- if and (lt (int $v.replicas) (int .spec.replicas)) (not $v.allowScaleDown) }}
    {{- fail (printf "replicas would drop from %v to %v: drain those brokers, then set allowScaleDown" .spec.replicas $v.replicas) }}
  {{- end }}
{{- end }}
