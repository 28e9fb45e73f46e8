FROM schism/base:sid
RUN export DEBIAN_FRONTEND=noninteractive && apt-get update && apt-get install -y --no-install-recommends miniflux dbconfig-no-thanks && rm -rf /var/lib/apt/lists/*
EXPOSE 8080
CMD ["miniflux"]
