# One Redis server without persistence: it loses all data when it restarts.
services:
  redis:
    build: .
    command: redis-server --bind 0.0.0.0 --protected-mode no --save "" --appendonly ${APPENDONLY:-no} --appendfsync always
    ports:
      - "6379"
    volumes:
      - data:/data
    working_dir: /data
    healthcheck:
      test: redis-cli ping
volumes:
  data:
