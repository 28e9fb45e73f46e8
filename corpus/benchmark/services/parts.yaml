# What the compose files beside this one share.
services:
  app:
    build: .
    volumes: ["./src:/app/src:ro"]
    environment: { FIXED: "${FIXED:-}" }
  sink:
    extends: app
    command: python3 src/sink.py
    expose: ["8080"]
  redis:
    build: .
    command: redis-server --protected-mode no
    expose: ["6379"]
  db:
    build: .
    user: postgres
    command: >-
      /usr/lib/postgresql/15/bin/postgres -c config_file=/etc/postgresql/15/main/postgresql.conf
      -c listen_addresses=* -c ssl=off -c idle_in_transaction_session_timeout=5s
    expose: ["5432"]
  store:
    extends: app
    command: python3 src/store.py
    expose: ["8080"]
