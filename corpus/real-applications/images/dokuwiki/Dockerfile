FROM schism/base:trixie
RUN export DEBIAN_FRONTEND=noninteractive && apt-get update && apt-get install -y --no-install-recommends dokuwiki apache2 libapache2-mod-php && rm -rf /var/lib/apt/lists/*
RUN a2disconf dokuwiki; rm -r /var/www/html && ln -s /usr/share/dokuwiki /var/www/html && ln -sf /dev/stderr /var/log/apache2/error.log \
 && echo '<?php $conf = ["useacl" => 1, "superuser" => "@admin", "remote" => 1, "remoteuser" => "@admin", "updatecheck" => 0, "dnslookups" => 0] + $conf;' > /etc/dokuwiki/local.php \
 && echo "admin:$(printf not-a-secret-1 | md5sum | cut -c-32):Admin:admin@example.test:admin,user" > /etc/dokuwiki/users.auth.php
EXPOSE 80
CMD ["sh", "-c", ". /etc/apache2/envvars; mkdir -p /run/apache2; rm -f /run/apache2/*.pid; exec apache2 -DFOREGROUND"]
