services:
  web:
    image: schism-real/parse
    restart: always
    ports: ["1337:1337"]
    environment:
      PARSE_SERVER_APPLICATION_ID: demo
      PARSE_SERVER_MASTER_KEY: not-a-secret-1
      PARSE_SERVER_MASTER_KEY_IPS: 0.0.0.0/0
      PARSE_SERVER_DATABASE_URI: postgres://app:not-a-secret@db:5432/app
    depends_on: { db: { condition: service_healthy } }
  db:
    image: schism-real/postgres
    restart: always
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: not-a-secret, POSTGRES_DB: app }
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U app, interval: 2s, retries: 30 }
volumes: { db: {} }
