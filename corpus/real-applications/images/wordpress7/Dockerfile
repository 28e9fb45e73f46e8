FROM schism/base:sid
RUN export DEBIAN_FRONTEND=noninteractive && apt-get update && apt-get install -y --no-install-recommends wordpress wordpress-theme-twentytwentyfive apache2 libapache2-mod-php curl && rm -rf /var/lib/apt/lists/*
RUN rm -r /var/www/html && ln -s /usr/share/wordpress /var/www/html && ln -sf /dev/stderr /var/log/apache2/error.log && a2enmod rewrite
COPY wp-config.php /usr/share/wordpress/wp-config.php
EXPOSE 80
CMD ["sh", "-c", ". /etc/apache2/envvars; mkdir -p /run/apache2; rm -f /run/apache2/*.pid; exec apache2 -DFOREGROUND"]
