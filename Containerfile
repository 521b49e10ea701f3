# The README's two commands, for a system that is neither Debian nor Ubuntu. See "Build from source" in web/docs/install.md.
FROM debian:13
WORKDIR /ringlet
COPY . .
RUN toolchains/run.sh build
CMD toolchains/run.sh && tests/run.sh
