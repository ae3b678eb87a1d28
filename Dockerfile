# An image that stands where those of Redis and Valkey do: docker build -t tessera .
FROM node:26.15.1-trixie-slim AS build
WORKDIR /build
COPY . .
# The commit that `tessera --version` tells. Without it that is a digest of the sources.
ARG TESSERA_COMMIT
RUN npm ci --ignore-scripts && node build.ts && sh container/install.sh /image

FROM debian:trixie-slim
# The user of the official images, to which the entry point changes. It comes first, so that no package takes its name or number.
RUN groupadd --system --gid 999 valkey && useradd --system --uid 999 --gid 999 --no-create-home --home-dir /data valkey
# libatomic1 and libstdc++6 are for Node, and valkey-tools has the client with which charts and operators ask whether a node is well.
RUN apt-get update && apt-get install --yes --no-install-recommends libatomic1 libstdc++6 valkey-tools && rm -rf /var/lib/apt/lists/*
COPY --from=build /usr/local/bin/node /usr/local/bin/node
COPY --from=build /image /
# Whoever names another user with --user can write to /data too.
RUN chown 999:999 /data && chmod 1777 /data && tessera --version && rm -rf /opt/tessera/node_modules
ENV TESSERA_CONTAINER=yes
WORKDIR /data
VOLUME /data
EXPOSE 6379
ENTRYPOINT ["container-entrypoint"]
CMD ["valkey-server"]
