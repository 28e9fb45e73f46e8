services:
  web:
    image: schism-real/django
    restart: always
    ports: ["8000:8000"]
    depends_on: { db: { condition: service_healthy } }
  db:
    image: schism-real/postgres
    restart: always
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: not-a-secret, POSTGRES_DB: app }
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U app, interval: 2s, retries: 30 }
volumes: { db: {} }
