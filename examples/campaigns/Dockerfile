# The image of a worker: your project, with schism in its node_modules. Build it in the project's folder, after "npm ci".
ARG BASE=node:26-trixie-slim
FROM $BASE
RUN apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
  git ca-certificates debootstrap redis-server tini && rm -rf /var/lib/apt/lists/*
WORKDIR /project
COPY . .
ENTRYPOINT ["tini", "--"]
CMD ["node", "node_modules/schism/bin/schism.mjs", "worker"]
