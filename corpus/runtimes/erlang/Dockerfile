FROM schism/base:bookworm
RUN apt-get update && apt-get install -y --no-install-recommends erlang-base && rm -rf /var/lib/apt/lists/*
WORKDIR /app
COPY server.erl .
RUN erlc server.erl
