# schism with its supervisor, for teams without Node. docs/tutorials/first-run.md says how to run it.
ARG NODE_IMAGE=node:26-bookworm-slim
ARG DOCKER_IMAGE=docker:29-cli

FROM ${DOCKER_IMAGE} AS client

FROM ${NODE_IMAGE} AS build
RUN apt-get update && apt-get install -y --no-install-recommends gcc libc6-dev
WORKDIR /opt/schism
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
# The image gets the files of the npm package, and the dependencies of the lock file.
RUN npm pack --silent && mkdir /image && tar -xzf schism-*.tgz -C /image \
  && npm prune --omit=dev --omit=peer --ignore-scripts --no-audit --no-fund && mv node_modules /image/package/ \
  && mkdir /image/supervisor && sh harness/backends/virtual-time/supervisor/build.sh /image/supervisor

FROM ${NODE_IMAGE}
# "schism bisect" needs git, and buildx needs certificates to reach a registry.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates git && rm -rf /var/lib/apt/lists/*
COPY --from=client /usr/local/bin/docker /usr/local/bin/
COPY --from=client /usr/local/libexec/docker /usr/local/libexec/docker
COPY --from=build /image/package /opt/schism
COPY --from=build /image/supervisor /opt/schism-supervisor
RUN ln -s /opt/schism/bin/schism.mjs /usr/local/bin/schism
ENV SCHISM_SUPERVISOR=/opt/schism-supervisor
ENTRYPOINT ["schism"]
CMD ["--help"]
