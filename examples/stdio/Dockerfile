# This base image is built by schism from Debian packages. If you can reach a registry, you can instead replace "build: ."
# with "image: redis:7" in docker-compose.yml.
FROM schism/base:bookworm
RUN apt-get update && apt-get install -y redis-server && rm -rf /var/lib/apt/lists/*
