services:
  web:
    image: schism-real/dokuwiki
    restart: always
    ports: ["8080:80"]
    volumes: ["data:/var/lib/dokuwiki/data"]
volumes: { data: {} }
