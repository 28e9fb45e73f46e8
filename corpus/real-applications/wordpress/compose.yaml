services:
  db:
    image: schism-real/mariadb
    restart: always
    volumes: ["db:/var/lib/mysql"]
    environment: { MYSQL_DATABASE: blog, MYSQL_USER: blog, MYSQL_PASSWORD: not-a-secret }
  wordpress:
    image: schism-real/wordpress
    restart: always
    ports: ["8080:80"]
    environment: { WORDPRESS_DB_HOST: db, WORDPRESS_DB_USER: blog, WORDPRESS_DB_PASSWORD: not-a-secret, WORDPRESS_DB_NAME: blog }
volumes: { db: {} }
