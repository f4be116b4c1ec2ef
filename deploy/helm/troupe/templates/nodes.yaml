{{- /* The same objects for the brokers and for the workers. */}}
{{- $v := .Values }}
{{- $pools := dict (include "troupe.name" $) $v }}
{{- if int $v.workers.replicas }}{{ $_ := set $pools (print (include "troupe.name" $) "-worker") $v.workers }}{{ end }}
{{- $secrets := dict "certificates" ($v.peerCertificates.secretName | default (print (include "troupe.name" $) "-certificates")) }}
{{- with $v.tls.secretName }}{{ $_ := set $secrets "tls" . }}{{ end }}
{{- with $v.sasl.secretName }}{{ $_ := set $secrets "sasl" . }}{{ end }}
{{- with ($v.actorSecrets | default dict).secretName }}{{ $_ := set $secrets "secrets" . }}{{ end }}
{{- range $name, $pool := $pools }}
{{- $isBroker := eq $name (include "troupe.name" $) }}
{{- $claims := dict "data" $pool.storage }}
{{- $journal := and $isBroker (include "troupe.hasJournalVolume" $) }}
{{- if $journal }}{{ $_ := set $claims "journal" $v.journal }}{{ end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
spec:
  clusterIP: None
  {{- if $.Values.ipv6 }}
  ipFamilyPolicy: PreferDualStack
  {{- end }}
  publishNotReadyAddresses: true # nodes become ready only after they have found each other
  selector:
    app.kubernetes.io/name: {{ $name }}
  ports:
    - {name: peer, port: 9192}
    - {name: admin, port: 9644}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  annotations:
    troupe/controllers: "{{ $v.controllers }}"
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ $pool.replicas }}
  {{- if not $isBroker }}
  ordinals: {start: 100}
  {{- end }}
  podManagementPolicy: Parallel # no pod becomes ready without a majority of the others
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ $name }}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: {{ $name }}
      annotations:
        {{- merge dict ($v.podAnnotations | default dict) (dict "prometheus.io/scrape" "true" "prometheus.io/port" "9644") | toYaml | nindent 8 }}
        troupe/config: {{ include "troupe.sharedConfig" $ | sha256sum | trunc 16 | quote }} # a change restarts the pods
    spec:
      {{- include "troupe.podSettings" $ | trim | nindent 6 }}
      terminationGracePeriodSeconds: {{ $v.terminationGracePeriodSeconds | default 604800 | int }} # the longest that the preStop hook holds a pod
      affinity:
        {{- with $v.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if not (hasKey ($v.affinity | default dict) "podAntiAffinity") }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: {{ $name }}
        {{- end }}
      {{- if $v.racks.enabled }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: {{ $name }}
      {{- end }}
      containers:
        - name: troupe
          image: {{ $pool.image | default $v.image | quote }}
          imagePullPolicy: {{ $v.imagePullPolicy }}
          {{- if $v.racks.enabled }}
          command:
            - sh
            - -c
            - ': "${POD_ZONE:?racks need the pod label topology.kubernetes.io/zone, which Kubernetes 1.35 sets}"; exec troupe "$@"'
            - troupe
          {{- end }}
          args: [node, /etc/troupe/config/troupe.toml]
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            {{- if $v.racks.enabled }}
            - name: POD_ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            {{- end }}
            {{- with $v.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $v.objectStore.secretName }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            {{- if $isBroker }}
            - {name: kafka, containerPort: 9092}
            {{- if $v.external.host }}
            - {name: external, containerPort: 9094}
            {{- end }}
            {{- if $v.schemaRegistry.enabled }}
            - {name: registry, containerPort: 8081}
            {{- end }}
            {{- if include "troupe.hasHttpListener" $ }}
            - {name: http, containerPort: 8080}
            {{- end }}
            {{- end }}
            - {name: peer, containerPort: 9192}
            - {name: admin, containerPort: 9644}
          livenessProbe:
            httpGet: {path: /health/live, port: admin}
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 45 # more than shutdown_timeout_ms
          readinessProbe:
            httpGet: {path: /health/caught-up, port: admin}
            periodSeconds: 5
            timeoutSeconds: 5
          # A rollout deletes a pod whatever the state of the pods before it, so the node itself waits until it is safe to stop.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    # BusyBox's wget ignores no_proxy, so -Y turns the proxy off.
                    ask() { timeout 30 wget -q -Y off -O /dev/null "$@" 2>/dev/null; }
                    until ask --header 'Content-Type: application/json' --post-data '{}' http://127.0.0.1:9644/health/pre-stop; do
                      if ask http://127.0.0.1:9644/health/live; then silent=0; else silent=$((silent + 1)); fi
                      [ $silent -lt 6 ] || break # a node that hangs is down already
                      sleep 1
                    done
          resources:
            {{- toYaml $pool.resources | nindent 12 }}
          securityContext:
            {{- include "troupe.containerSecurity" $ | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/troupe}
            {{- if $journal }}
            - {name: journal, mountPath: /var/lib/troupe-journal}
            {{- end }}
            - {name: config, mountPath: /etc/troupe/config, readOnly: true}
            {{- range $volume, $_ := $secrets }}
            - {name: {{ $volume }}, mountPath: /etc/troupe/{{ replace "certificates" "certs" $volume }}, readOnly: true}
            {{- end }}
            {{- with $v.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ include "troupe.name" $ }}}
        {{- range $volume, $secret := $secrets }}
        - name: {{ $volume }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 0440}
        {{- end }}
        {{- with $v.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    {{- range $volume, $claim := $claims }}
    - metadata:
        name: {{ $volume }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $claim.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $claim.size }}}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ $name }}
{{- if $v.networkPolicy.enabled }}
---
# Inside Kubernetes, only this namespace and those labelled troupe-client=true may connect.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: {{ $name }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {}
    - from:
        - namespaceSelector:
            matchLabels: {troupe-client: "true"}
      ports:
        - port: kafka
        - port: admin
        {{- if $v.schemaRegistry.enabled }}
        - port: registry
        {{- end }}
        {{- if include "troupe.hasHttpListener" $ }}
        - port: http
        {{- end }}
    {{- if and $isBroker $v.external.host }}
    - ports:
        - port: external
    {{- end }}
{{- end }}
{{- end }}
