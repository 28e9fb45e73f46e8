FROM schism/base:trixie
RUN export DEBIAN_FRONTEND=noninteractive && apt-get update && apt-get install -y --no-install-recommends mediawiki apache2 libapache2-mod-php php-mysql php-intl php-apcu curl && rm -rf /var/lib/apt/lists/*
RUN ln -sf /dev/stderr /var/log/apache2/error.log
COPY start.sh /
EXPOSE 80
CMD ["sh", "/start.sh"]
