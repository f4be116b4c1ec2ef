apiVersion: v1
kind: Service
metadata:
  name: {{ include "troupe.name" $ }} # the bootstrap address
  {{- with .Values.serviceAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- if $.Values.ipv6 }}
  ipFamilyPolicy: PreferDualStack
  {{- end }}
  selector:
    app.kubernetes.io/name: {{ include "troupe.name" $ }}
  ports:
    - {name: kafka, port: 9092}
    {{- if .Values.schemaRegistry.enabled }}
    - {name: registry, port: 8081}
    {{- end }}
    {{- if include "troupe.hasHttpListener" $ }}
    - {name: http, port: 8080}
    {{- end }}
{{- $external := .Values.external }}
{{- if $external.host }}
{{- range $id := until (int .Values.replicas) }}
{{- $pod := print (include "troupe.name" $) "-" $id }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-external
  annotations: {{ toJson $external.annotations | replace "{name}" $pod }}
spec:
  type: {{ $external.type }}
  {{- if $.Values.ipv6 }}
  ipFamilyPolicy: PreferDualStack
  {{- end }}
  publishNotReadyAddresses: true # a pod leads partitions while it catches up, and while it waits to stop
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - name: external
      port: 9094
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort $id }}
      {{- end }}
{{- end }}
{{- end }}
