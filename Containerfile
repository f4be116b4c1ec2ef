# docker build -f Containerfile -t troupe .      See docs/containers.md.
FROM docker.io/library/gcc:16 AS build
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
RUN micromamba create -y -p /opt/cmake -c conda-forge cmake=4.4 && ln -s /opt/cmake/bin/cmake /opt/cmake/bin/ctest /usr/local/bin
WORKDIR /source
COPY scripts/install-dependencies.sh scripts/
RUN scripts/install-dependencies.sh image
COPY . .
ARG JOBS=2
RUN make build JOBS="${JOBS}" TROUPE_CCACHE=no && deploy/image/assemble.sh build/release/troupe /image

FROM scratch
LABEL org.opencontainers.image.title="Troupe" org.opencontainers.image.licenses="Apache-2.0"
COPY --from=build /image /
ENV PATH=/usr/bin TROUPE_KAFKA_VARIABLES=true
USER 10001:10001
WORKDIR /var/lib/troupe
VOLUME /var/lib/troupe
# Kafka clients, other nodes, the admin listener, and http_listener if TROUPE_HTTP_LISTENER turns it on
EXPOSE 9092 9192 9644 8080
HEALTHCHECK --interval=5s --start-period=5m CMD ["wget", "-q", "-Y", "off", "-O", "/dev/null", "http://127.0.0.1:9644/health/ready"]
ENTRYPOINT ["troupe-entrypoint"]
CMD ["node", "/etc/troupe/troupe.toml"]
