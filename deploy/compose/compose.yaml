# Three nodes on one machine: docker compose -f deploy/compose/compose.yaml up -d      See docs/containers.md.
name: troupe

x-container: &container
  image: localhost/troupe:latest
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  depends_on:
    certificates:
      condition: service_completed_successfully
  restart: unless-stopped
  stop_grace_period: 45s

services:
  # Issues the certificates for mutual TLS between the nodes at every `up`. Only this service sees the CA's key.
  certificates:
    <<: *container
    build:
      context: ../..
      dockerfile: Containerfile
    network_mode: none
    healthcheck:
      disable: true
    entrypoint: [sh, -ec]
    command:
      - |
        [ -f ca.pem ] || troupe cert authority . --force
        for id in 1 2 3; do troupe cert node . --node $$id --force; done
        cp ca.pem node-* /etc/troupe/certs
    volumes:
      - authority:/var/lib/troupe
      - certificates:/etc/troupe/certs

  troupe-1:
    <<: *node
    hostname: troupe-1
    ports: ["127.0.0.1:9092:19092", "127.0.0.1:9644:9644"]
    volumes:
      - data-1:/var/lib/troupe
      - certificates:/etc/troupe/certs:ro
      - ./cluster.toml:/etc/troupe/troupe.toml:ro,z

  troupe-2:
    <<: *node
    hostname: troupe-2
    ports: ["127.0.0.1:9093:19092", "127.0.0.1:9645:9644"]
    volumes:
      - data-2:/var/lib/troupe
      - certificates:/etc/troupe/certs:ro
      - ./cluster.toml:/etc/troupe/troupe.toml:ro,z

  troupe-3:
    <<: *node
    hostname: troupe-3
    ports: ["127.0.0.1:9094:19092", "127.0.0.1:9646:9644"]
    volumes:
      - data-3:/var/lib/troupe
      - certificates:/etc/troupe/certs:ro
      - ./cluster.toml:/etc/troupe/troupe.toml:ro,z

volumes:
  authority:
  certificates:
  data-1:
  data-2:
  data-3:
