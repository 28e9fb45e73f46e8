x-gitea: &gitea
  image: schism-real/gitea
  volumes: ["data:/data", "./app.ini:/etc/app.ini:ro"]
services:
  migrate:
    <<: *gitea
    command: sh -c 'mkdir -p /data/custom/conf && cp /etc/app.ini /data/custom/conf/ && gitea migrate && gitea admin user create --admin --username tester --password not-a-secret-1 --email tester@example.test'
    depends_on: { db: { condition: service_healthy } }
  gitea:
    <<: *gitea
    command: gitea web
    restart: always
    ports: ["3000:3000"]
    healthcheck: { test: "curl -f http://localhost:3000/api/healthz", interval: 5s, retries: 20 }
    depends_on:
      db: { condition: service_healthy }
      migrate: { condition: service_completed_successfully }
  db:
    image: schism-real/postgres
    restart: always
    environment: { POSTGRES_USER: gitea, POSTGRES_PASSWORD: not-a-secret, POSTGRES_DB: gitea }
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U gitea, interval: 2s, retries: 30 }
volumes: { data: {}, db: {} }
