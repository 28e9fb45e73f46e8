x-app: &app
  build: .
  volumes: ["./app.py:/app/app.py:ro"]
  restart: always
  depends_on: { redis: { condition: service_healthy } }

services:
  redis:
    build: .
    command: redis-server --protected-mode no --dir /data --appendonly yes --appendfsync always
    volumes: ["redis:/data"]
    expose: ["6379"]
    healthcheck: { test: redis-cli ping, interval: 1s }
  api:
    <<: *app
    command: python3 app.py
    ports: ["8000"]
  worker:
    <<: *app
    command: rq worker --worker-class rq.SimpleWorker --url redis://redis --with-scheduler --maintenance-interval 10 --worker-ttl 30 --results-ttl 86400
    deploy: { replicas: 2 }

volumes:
  redis:
