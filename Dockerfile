# Coffer as one static binary, on nothing else. `make image` builds it; it needs BuildKit.

FROM rust:1.98.0-slim-bookworm AS build
RUN apt-get update \
 && apt-get install --yes --no-install-recommends musl-tools \
 && rm -rf /var/lib/apt/lists/* \
 && rustup component add clippy rustfmt \
 && rustup target add wasm32-unknown-unknown "$(uname -m)-unknown-linux-musl"
WORKDIR /src
COPY . .
# The certificates are for the servers that Coffer itself calls. A new volume takes owner and mode
# from /data; group 0 is for platforms that choose a user of their own.
RUN --mount=type=cache,id=coffer-crates,target=/usr/local/cargo/registry \
    --mount=type=cache,id=coffer-target,target=/src/target \
    target="$(uname -m)-unknown-linux-musl" \
 && cargo build --locked --release --package coffer --target "$target" \
 && install -D --strip "target/$target/release/coffer" /out/usr/local/bin/coffer \
 && install -D -m 644 /etc/ssl/certs/ca-certificates.crt /out/etc/ssl/certs/ca-certificates.crt \
 && install -D -m 644 LICENSE /out/usr/share/doc/coffer/LICENSE \
 && install -d -m 770 -o 65532 -g 0 /out/data

FROM scratch
LABEL org.opencontainers.image.title="Coffer" \
      org.opencontainers.image.description="An S3-compatible object store with a console" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY --from=build /out/ /
USER 65532:65532
# Docker kills 10 s after it has asked to stop; the rest of that time is for closing the store.
ENV PATH=/usr/local/bin \
    COFFER_DRIVES=/data \
    COFFER_S3_LISTEN=[::]:9000 \
    COFFER_MANAGEMENT_LISTEN=[::]:9001 \
    COFFER_LIMITS_SHUTDOWN_GRACE=8s
VOLUME /data
EXPOSE 9000 9001
HEALTHCHECK --interval=5s --timeout=5s --start-period=5m CMD ["coffer", "health"]
ENTRYPOINT ["coffer"]
CMD ["serve"]
