FROM schism/base:sid
RUN apt-get update && apt-get install -y --no-install-recommends python3 redis-server
RUN apt-get install -y --no-install-recommends python3-rq=2.12-*
WORKDIR /app
