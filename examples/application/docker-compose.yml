# A job queue: an HTTP service adds jobs to BullMQ, and two workers run them. docs/guides/applications.md explains the test.
services:
  redis:
    build: app
    command: redis-server --bind 0.0.0.0 --protected-mode no --dir /data --appendonly yes --appendfsync always
    expose: ["6379"]
    volumes:
      - data:/data
  api:
    build: app
    command: node api.js
    volumes:
      - ./app:/app:ro
    expose: ["8080"]
    depends_on: [redis]
  worker:
    build: app
    command: node worker.js
    volumes:
      - ./app:/app:ro
    environment:
      MAX_STALLED: ${MAX_STALLED:-100}
    depends_on: [redis]
    healthcheck:
      test: test -f /tmp/ready
    deploy:
      replicas: 2
volumes:
  data:
