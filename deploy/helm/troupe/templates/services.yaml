apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }} # the bootstrap address
spec:
  selector:
    app.kubernetes.io/name: {{ .Release.Name }}
  ports:
    - {name: kafka, port: 9092}
    {{- if .Values.schemaRegistry.enabled }}
    - {name: registry, port: 8081}
    {{- end }}
{{- $external := .Values.external }}
{{- if $external.host }}
{{- range $id := until (int .Values.replicas) }}
{{- $pod := print $.Release.Name "-" $id }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-external
  annotations: {{ toJson $external.annotations | replace "{name}" $pod }}
spec:
  type: {{ $external.type }}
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
