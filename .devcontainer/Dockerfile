# The system of CI, with a debugger and a language server. `tools/toolchain` and `make deps` add the rest when the container is created.
FROM debian:12
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/micromamba
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates clangd-22 gdb git make
