{{- $v := .Values }}
{{- $text := include "troupe.sharedConfig" . }}
{{- $brokers := dict "root" . "id" $v.controllers "count" (sub $v.replicas $v.controllers) "roles" "broker" }}
{{- $text = print $text (include "troupe.brokers" $brokers) }}
{{- with int $v.workers.replicas }}
  {{- $workers := dict "root" $ "set" (print (include "troupe.name" $) "-worker") "id" 100 "count" . "roles" "worker" }}
  {{- $text = print $text (include "troupe.nodes" $workers) }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "troupe.name" $ }}
data:
  # Each pod runs the [[node]] that has its host name: {{ include "troupe.name" $ }}-0 is node 0.
  troupe.toml: |
    {{- nindent 4 $text | replace "\n    \n" "\n\n" }}
