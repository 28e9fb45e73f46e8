FROM schism-real/parse-download
WORKDIR /opt
ENV NODE_ENV=production
EXPOSE 1337
CMD ["node", "node_modules/parse-server/bin/parse-server"]
