# Three nodes. Set the image and create the secret troupe-certificates first: see docs/containers.md.
# The output of `helm template troupe deploy/helm/troupe`; a test fails when they differ.
# Inside Kubernetes, only this namespace and those labelled troupe-client=true may connect.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: troupe
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: troupe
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
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: troupe
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: troupe
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: troupe
data:
  # Each pod runs the [[node]] that has its host name: troupe-0 is node 0.
  troupe.toml: |
    auto_balance = true
    data_directory = "/var/lib/troupe"
    log_format = "json"
    tls_directory = "/etc/troupe/certs"

    [[node]]
    name = "troupe-"
    id = 0
    count = 3
    roles = "both"
    host = "{name}"
    listen = "0.0.0.0:9092,insecure,advertised={name}.troupe-nodes.${POD_NAMESPACE}.svc:9092"
    peer_listener = "0.0.0.0:9192"
    advertised_peer_listener = "{name}.troupe-nodes.${POD_NAMESPACE}.svc:9192"
    admin_listener = "0.0.0.0:9644,insecure"
---
apiVersion: v1
kind: Service
metadata:
  name: troupe-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes become ready only after they have found each other
  selector:
    app.kubernetes.io/name: troupe
  ports:
    - {name: peer, port: 9192}
    - {name: admin, port: 9644}
---
apiVersion: v1
kind: Service
metadata:
  name: troupe # the bootstrap address
spec:
  selector:
    app.kubernetes.io/name: troupe
  ports:
    - {name: kafka, port: 9092}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: troupe
  annotations:
    troupe/controllers: "3"
spec:
  serviceName: troupe-nodes
  replicas: 3
  podManagementPolicy: Parallel # no pod becomes ready without a majority of the others
  selector:
    matchLabels:
      app.kubernetes.io/name: troupe
  template:
    metadata:
      labels:
        app.kubernetes.io/name: troupe
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9644"
        troupe/config: "90c602c2a62be7af" # a change restarts the pods
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 604800 # the longest that the preStop hook holds a pod: a week
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: troupe
      containers:
        - name: troupe
          image: "localhost/troupe:latest"
          imagePullPolicy: IfNotPresent
          args: [node, /etc/troupe/config/troupe.toml]
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
          ports:
            - {name: kafka, containerPort: 9092}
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
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/troupe}
            - {name: config, mountPath: /etc/troupe/config, readOnly: true}
            - {name: certificates, mountPath: /etc/troupe/certs, readOnly: true}
      volumes:
        - name: config
          configMap: {name: troupe}
        - name: certificates
          secret: {secretName: "troupe-certificates", defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
