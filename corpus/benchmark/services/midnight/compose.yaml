services:
  redis: { extends: { file: ../parts.yaml, service: redis } }
  api:
    extends: { file: ../parts.yaml, service: app }
    command: python3 src/midnight.py
    ports: ["8080"]
    depends_on: [redis]
