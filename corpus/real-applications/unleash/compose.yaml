services:
  web:
    image: schism-real/unleash
    restart: always
    ports: ["4242:4242"]
    environment:
      DATABASE_URL: postgres://unleash:not-a-secret@db/unleash
      DATABASE_SSL: "false"
      LOG_LEVEL: warn
      CHECK_VERSION: "false"
      SEND_TELEMETRY: "false"
      INIT_ADMIN_API_TOKENS: "*:*.test-admin-token"
      INIT_BACKEND_API_TOKENS: "default:development.test-client-token"
    healthcheck: { test: "curl -f http://localhost:4242/health", interval: 1s, timeout: 1m, retries: 5, start_period: 15s }
    depends_on: { db: { condition: service_healthy } }
  db:
    image: schism-real/postgres
    restart: always
    environment: { POSTGRES_USER: unleash, POSTGRES_PASSWORD: not-a-secret, POSTGRES_DB: unleash }
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U unleash, interval: 2s, retries: 30 }
volumes: { db: {} }
