FROM schism/base:sid
RUN export DEBIAN_FRONTEND=noninteractive && apt-get update && apt-get install -y --no-install-recommends radicale && rm -rf /var/lib/apt/lists/*
EXPOSE 5232
CMD ["radicale", "--config", "", "--hosts", "0.0.0.0:5232", "--auth-type", "none", "--storage-filesystem-folder", "/data"]
