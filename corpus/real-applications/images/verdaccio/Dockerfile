FROM schism-real/verdaccio-download
COPY config.yaml /verdaccio/
EXPOSE 4873
CMD ["node", "/opt/node_modules/verdaccio/bin/verdaccio", "--config", "/verdaccio/config.yaml", "--listen", "0.0.0.0:4873"]
