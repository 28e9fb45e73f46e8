services:
  api:
    extends: { file: ../parts.yaml, service: app }
    command: node src/write-file-atomic.js
    ports: ["8080"]
    volumes: ["data:/data"]
volumes:
  data:
