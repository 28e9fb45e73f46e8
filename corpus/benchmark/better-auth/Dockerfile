# One image serves all services, so that the example needs no image registry. schism builds its base from Debian packages.
FROM schism/base:bookworm
RUN apt-get update && apt-get install -y --no-install-recommends nodejs redis-server postgresql curl python3 \
  && rm -rf /var/lib/apt/lists/*
RUN echo 'host all all all trust' >> /etc/postgresql/15/main/pg_hba.conf
WORKDIR /app
