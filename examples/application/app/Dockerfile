# This base image is built by schism from Debian packages. You can use any image with Node instead, such as node:22, and
# redis:7 for the service "redis".
FROM schism/base:bookworm
RUN apt-get update && apt-get install -y --no-install-recommends nodejs redis-server && rm -rf /var/lib/apt/lists/*
WORKDIR /app
