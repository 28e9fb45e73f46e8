services:
  web:
    image: schism-real/verdaccio
    restart: always
    ports: ["4873:4873"]
    volumes: ["data:/data"]
volumes: { data: {} }
