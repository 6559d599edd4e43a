# The container image: `docker build -t dromedary .`; see docs/guide/containers.md.
# `./dev image` builds the last stage of this file too, and supplies the stage `tree` itself.

FROM docker.io/library/debian:13 AS build
# ./dev takes GCC, CMake and Python from conda-forge.
COPY --from=docker.io/mambaorg/micromamba:latest /bin/micromamba /usr/local/bin/
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates
WORKDIR /src
COPY . .
RUN ./dev package 13 && mkdir /package && mv build/package/dromedary_*deb13_*.deb /package

FROM docker.io/library/debian:13 AS tree
COPY --from=build /package /package
COPY packaging/image/assemble.sh /package/
RUN /package/assemble.sh /package/dromedary_*.deb /tree

FROM scratch
COPY --from=tree /tree/system/ /
# OpenShift chooses the user id, and puts it into group 0.
COPY --from=tree --chown=65532:0 /tree/state/ /var/lib/
LABEL org.opencontainers.image.title="Dromedary" \
      org.opencontainers.image.description="An integration engine with transactional guarantees"
# Commands find the process by a file below XDG_RUNTIME_DIR. /dev/shm is writable also under a read-only root.
ENV PATH=/usr/local/bin:/usr/bin \
    HOME=/var/lib/drom \
    XDG_RUNTIME_DIR=/dev/shm \
    DROM_MANAGEMENT_HOST=0.0.0.0 \
    DROM_MANAGEMENT_PORT=9876
# Kubernetes can verify runAsNonRoot only for a number.
USER 65532:65532
WORKDIR /var/lib/drom
VOLUME /var/lib/drom
EXPOSE 8080 9876
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s --retries=3 CMD ["drom", "health"]
# Process 1 ignores the signals that it does not handle, and inherits the orphans of `exec:`. tini takes that role.
ENTRYPOINT ["tini", "-s", "--", "drom"]
CMD ["run", "/etc/drom"]
