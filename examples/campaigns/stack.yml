# Docker Swarm: Redis on the manager, and one worker on each host.
#   IMAGE=… MANAGER=10.0.0.1 PASSWORD=… SCHISM_QUEUE_SECRET=… docker stack deploy -c stack.yml schism
version: '3.8'
services:
  queue:
    image: ${IMAGE:?the image of the worker}
    command: redis-server --bind ${MANAGER:?the address of the manager} --requirepass ${PASSWORD:?a password} --save ''
    networks: [host]
    deploy:
      placement:
        constraints: [node.role == manager]
  worker:
    image: ${IMAGE}
    # For your own system, add --allow-code.
    command: node node_modules/schism/bin/schism.mjs worker
    # By this name a new worker recognizes the containers that its killed predecessor left. It must differ from the host's own.
    hostname: 'schism-worker-{{.Node.Hostname}}'
    environment:
      SCHISM_QUEUE: redis://:${PASSWORD}@${MANAGER}:6379
      SCHISM_QUEUE_SECRET: ${SCHISM_QUEUE_SECRET:?the secret that signs the jobs}
    # The nodes of a run are containers of the host, and clients reach them through the host's network.
    networks: [host]
    volumes:
      - { type: bind, source: '${DOCKER_SOCKET:-/var/run/docker.sock}', target: /var/run/docker.sock }
    stop_grace_period: 2m
    deploy:
      mode: global
networks:
  host:
    external: true
