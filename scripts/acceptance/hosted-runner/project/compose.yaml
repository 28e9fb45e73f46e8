services:
  api:
    build: .
    ports: ["8000"]
    volumes: ["data:/data"]
    restart: unless-stopped

volumes:
  data:
