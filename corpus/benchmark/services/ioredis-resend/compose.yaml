services:
  redis: { extends: { file: ../parts.yaml, service: redis } }
  api:
    extends: { file: ../parts.yaml, service: app }
    command: python3 src/enqueue.py
    ports: ["8080"]
    depends_on: [redis]
  worker:
    extends: { file: ../parts.yaml, service: app }
    command: node src/ioredis-resend.js
    depends_on: [redis]
