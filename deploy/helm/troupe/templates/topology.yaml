{{- /* One hook checks the topology before Helm changes anything. Another applies it afterwards. */}}
{{- $entries := include "troupe.topology" . }}
{{- $v := $.Values }}
{{- /* An upgrade may have removed the last user or ACL, so the hooks also run without entries if they can log in. */}}
{{- $canConnect := or (not $v.tls.requireClientCertificate) (get ($v.topology | default dict) "clientSecretName") }}
{{- if or $entries (and .Release.IsUpgrade $v.sasl.secretName $v.topology $canConnect) }}
{{- $name := include "troupe.name" $ }}
{{- $wait := $v.topology.waitSeconds | default 240 | int }}
{{- $domain := print "-nodes." $.Release.Namespace ".svc" }}
{{- $brokers := list }}
{{- range until (int $v.replicas) }}{{ $brokers = append $brokers (print $name "-" . "." $name $domain) }}{{ end }}
{{- $workers := list }}
{{- range until (int $v.workers.replicas) }}{{ $workers = append $workers (print $name "-worker-" (add 100 .) "." $name "-worker" $domain) }}{{ end }}
{{- /* By their folders in /etc/troupe. */}}
{{- $secrets := dict }}
{{- range $v.topology.users }}{{ $_ := set $secrets (print "user-" .secretName) (dict "secretName" .secretName) }}{{ end }}
{{- with $v.sasl.secretName }}{{ $_ := set $secrets "sasl" (dict "secretName" .) }}{{ end }}
{{- with $v.topology.clientSecretName }}{{ $_ := set $secrets "client" (dict "secretName" .) }}{{ end }}
{{- with $v.tls.secretName }}
  {{- $certificates := list (dict "key" "tls.crt" "path" "tls.crt") (dict "key" "ca.crt" "path" "ca.crt") }}
  {{- $_ := set $secrets "tls" (dict "secretName" . "items" $certificates "optional" true) }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-topology
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,post-install,post-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  topology.toml: |
    {{- print $entries "\ntopology_name = \"helm-chart\"" | trim | nindent 4 }}
  client.properties: |
    {{- include "troupe.clientProperties" $ | nindent 4 }}
  topology.sh: |
    {{- $.Files.Get "files/topology.sh" | trim | nindent 4 }}
{{- range $step, $phase := dict "check" "pre" "apply" "post" }}
{{- $applies := eq $step "apply" }}
{{- /* The check needs no secret, and the release itself may create them. */}}
{{- $folders := $applies | ternary (keys $secrets | sortAlpha) list }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-topology-{{ $step }}
  annotations:
    helm.sh/hook: {{ $phase }}-install,{{ $phase }}-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed{{ if $applies }},hook-succeeded{{ end }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ add $wait 60 }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        app.kubernetes.io/name: {{ $name }}-topology
      annotations: {{ $v.podAnnotations | default dict | toJson }}
    spec:
      {{- include "troupe.podSettings" $ | trim | nindent 6 }}
      affinity: {{ pick ($v.affinity | default dict) "nodeAffinity" | toJson }}
      restartPolicy: Never
      containers:
        - name: troupe
          image: {{ quote $v.image }}
          imagePullPolicy: {{ $v.imagePullPolicy }}
          args: [sh, /etc/troupe/topology/topology.sh, {{ $step }}{{ if and $applies $v.topology.allowDataLoss }}, --yes{{ end }}]
          env:
            - {name: BROKERS, value: {{ join " " $brokers | quote }}}
            - {name: WORKERS, value: {{ join " " $workers | quote }}}
            - {name: WAIT_SECONDS, value: {{ quote $wait }}}
            {{- if $v.sasl.secretName }}
            - {name: SASL_USER, value: {{ quote $v.sasl.user }}}
            {{- end }}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            {{- include "troupe.containerSecurity" $ | nindent 12 }}
          volumeMounts:
            - {name: topology, mountPath: /etc/troupe/topology, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- range $number, $folder := $folders }}
            - {name: secret-{{ $number }}, mountPath: /etc/troupe/{{ $folder }}, readOnly: true}
            {{- end }}
      volumes:
        - name: topology
          configMap: {name: {{ $name }}-topology}
        - name: tmp
          emptyDir: {medium: Memory}
        {{- range $number, $folder := $folders }}
        - name: secret-{{ $number }}
          secret: {{ set (get $secrets $folder) "defaultMode" 0440 | toJson }}
        {{- end }}
{{- end }}
{{- end }}
