# The first layers are those of the shop, so that the engine builds them once.
FROM schism/base:bookworm
RUN apt-get update && apt-get install -y --no-install-recommends nodejs redis-server postgresql curl python3 \
  && rm -rf /var/lib/apt/lists/*
RUN echo 'host all all all trust' >> /etc/postgresql/15/main/pg_hba.conf
WORKDIR /app
RUN apt-get update && apt-get install -y --no-install-recommends python3-redis python3-psycopg2 \
  && rm -rf /var/lib/apt/lists/*
