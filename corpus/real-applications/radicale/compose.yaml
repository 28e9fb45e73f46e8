services:
  web:
    image: schism-real/radicale
    restart: always
    ports: ["5232:5232"]
    volumes: ["data:/data"]
volumes: { data: {} }
