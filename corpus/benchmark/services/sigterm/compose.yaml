services:
  redis: { extends: { file: ../parts.yaml, service: redis } }
  sink: { extends: { file: ../parts.yaml, service: sink } }
  api:
    extends: { file: ../parts.yaml, service: app }
    command: python3 src/enqueue.py
    ports: ["8080"]
    depends_on: [redis]
  worker:
    extends: { file: ../parts.yaml, service: app }
    command: python3 src/sigterm.py
    depends_on: [redis, sink]
