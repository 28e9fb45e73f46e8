services:
  redis:
    build: .
    command: redis-server --protected-mode no
    expose: ["6379"]
  api:
    build: .
    command: python3 unique.py
    volumes: ["./app.py:/app/app.py:ro", "./unique.py:/app/unique.py:ro"]
    ports: ["8000"]
    depends_on: [redis]
