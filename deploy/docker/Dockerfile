# In the root of a clone: docker build -f deploy/docker/Dockerfile -t nebis .
FROM debian:12 AS build
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/micromamba
WORKDIR /src
COPY tools/toolchain tools/
RUN tools/toolchain
COPY . .
RUN tools/deps package && apt-get upgrade -y && make package ARGS=tarball

FROM debian:12-slim
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
RUN --mount=from=build,source=/src/build/packages,target=/packages \
    mkdir -p /opt/nebis /usr/lib/ssl \
    && tar -xzf /packages/nebis-*.tar.gz -C /opt/nebis --strip-components=1 \
    && ln -s /opt/nebis/nebis /usr/local/bin/nebis \
    && ln -s /etc/ssl/certs/ca-certificates.crt /usr/lib/ssl/cert.pem \
    && install -d -o 10001 -g 10001 /var/lib/nebis
USER 10001:10001
WORKDIR /var/lib/nebis
VOLUME /var/lib/nebis
EXPOSE 8080
ENTRYPOINT ["nebis"]
CMD ["gateway", "--demo", "--listen", "0.0.0.0:8080"]
