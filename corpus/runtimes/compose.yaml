# build.sh fills out/.
x-server: &server
  environment: { FIXED: "${FIXED:-}" }
  expose: ["8080"]
  volumes: [/data]

services:
  go:
    <<: *server
    build: { context: out/go, dockerfile: ../../Dockerfile }
    command: /app/server
  java:
    <<: *server
    build: { context: out/java, dockerfile: ../../Dockerfile }
    command: /app/java/bin/java -cp /app Server
  python:
    <<: *server
    build: { context: out/python, dockerfile: ../../Dockerfile }
    command: /app/bin/python3 /app/server.py
  tokio:
    <<: *server
    build: { context: out/tokio, dockerfile: ../../Dockerfile }
    command: /app/server
  bun:
    <<: *server
    build: { context: out/bun, dockerfile: ../../Dockerfile }
    command: /app/bun /app/server.js
  musl:
    <<: *server
    build: { context: out/musl, dockerfile: ../../musl/Dockerfile }
    command: /app/server
  erlang:
    <<: *server
    build: erlang
    command: erl -noinput -sname store -s server
