services:
  db: { extends: { file: ../parts.yaml, service: db } }
  sink: { extends: { file: ../parts.yaml, service: sink } }
  api:
    extends: { file: ../parts.yaml, service: app }
    command: python3 src/open-transaction.py
    ports: ["8080"]
    depends_on: [db, sink]
