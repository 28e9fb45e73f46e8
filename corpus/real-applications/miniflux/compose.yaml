services:
  web:
    image: schism-real/miniflux
    restart: always
    ports: ["8080:8080"]
    environment:
      DATABASE_URL: postgres://app:not-a-secret@db/app?sslmode=disable
      LISTEN_ADDR: 0.0.0.0:8080
      FETCHER_ALLOW_PRIVATE_NETWORKS: 1
      RUN_MIGRATIONS: 1
      CREATE_ADMIN: 1
      ADMIN_USERNAME: admin
      ADMIN_PASSWORD: not-a-secret-1
    depends_on: { db: { condition: service_healthy } }
  db:
    image: schism-real/postgres
    restart: always
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: not-a-secret, POSTGRES_DB: app }
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U app, interval: 2s, retries: 30 }
volumes: { db: {} }
