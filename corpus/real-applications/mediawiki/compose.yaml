services:
  web:
    image: schism-real/mediawiki
    restart: always
    ports: ["8080:80"]
    depends_on: { db: { condition: service_healthy } }
  db:
    image: schism-real/mariadb
    restart: always
    volumes: ["db:/var/lib/mysql"]
    environment: { MYSQL_DATABASE: app, MYSQL_USER: app, MYSQL_PASSWORD: not-a-secret }
    healthcheck: { test: mariadb-admin ping -h 127.0.0.1, interval: 5s, retries: 30 }
volumes: { db: {} }
