# Any image with Node will do, such as node:22, and redis:7 for the service "redis". schism makes this base itself, from
# Debian's packages.
FROM schism/base:bookworm
RUN apt-get update && apt-get install -y --no-install-recommends nodejs redis-server && rm -rf /var/lib/apt/lists/*
WORKDIR /app
