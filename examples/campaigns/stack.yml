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
    # A restarted worker uses this hostname to find the containers that its killed predecessor left behind. The name must
    # differ from the hostname of the host.
    hostname: 'schism-worker-{{.Node.Hostname}}'
    environment:
      SCHISM_QUEUE: redis://:${PASSWORD}@${MANAGER}:6379
      SCHISM_QUEUE_SECRET: ${SCHISM_QUEUE_SECRET:?the secret that signs the jobs}
    # The worker needs the host's network, because the nodes under test run as containers on the host.
    networks: [host]
    volumes:
      - { type: bind, source: '${DOCKER_SOCKET:-/var/run/docker.sock}', target: /var/run/docker.sock }
    stop_grace_period: 2m
    deploy:
      mode: global
networks:
  host:
    external: true
