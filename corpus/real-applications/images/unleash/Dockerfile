FROM schism-real/unleash-download
WORKDIR /opt
ENV NODE_ENV=production TZ=UTC
EXPOSE 4242
CMD ["node", "-e", "import('unleash-server').then((unleash) => unleash.start())"]
