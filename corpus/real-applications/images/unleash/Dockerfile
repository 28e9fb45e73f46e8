FROM schism-real/unleash-download
WORKDIR /opt
ENV NODE_ENV=production TZ=UTC
EXPOSE 4242
CMD ["node", "-e", "require('unleash-server').start()"]
