#!/bin/bash
# Deploys examples/campaigns/stack.yml on two engines of this machine, and runs etcd on both workers. Needs root and
# "npm run build".
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
project=$(mktemp -d)
trap 'unset DOCKER_HOST; bash "$root/scripts/suite/two-hosts.sh" down; docker rmi -f schism-worker schism-worker-base >/dev/null; rm -rf "$project"' EXIT

cd "$project"
npm init -y >/dev/null
npm install --silent "./$(npm pack --silent --ignore-scripts "$root")"
schism=node_modules/schism/bin/schism.mjs
# This machine builds all images, because the two hosts have no internet access. The base image is Debian 13 with Node,
# as in the Dockerfile.
node $schism test etcd --nodes 3 --time-limit 2 --quiet >/dev/null
node --input-type=module -e "
  const folder = '$project/node_modules/schism/dist/packed/harness/backends/shared/engine'
  const [{ ensureBaseImage }, { openEngine }] = await Promise.all([import(folder + '/base-image.js'), import(folder + '/engine.js')])
  await ensureBaseImage(openEngine(), 'trixie', console.error, new AbortController().signal)"
mkdir base && cp "$(node -p process.execPath)" base/node
docker build -q --network host --force-rm -t schism-worker-base -f - base <<EOF
FROM schism/base:trixie
RUN apt-get update && apt-get install -y --no-install-recommends libatomic1
COPY node /usr/local/bin/node
EOF
rm -r base
docker build -q --network host --force-rm --build-arg BASE=schism-worker-base -t schism-worker -f node_modules/schism/examples/campaigns/Dockerfile .
mapfile -t images < <(docker images --format '{{.Repository}}:{{.Tag}}' | grep -E '^schism(-worker:|/(base:bookworm|agent:|etcd:))')
bash "$root/scripts/suite/two-hosts.sh" up "${images[@]}" >/dev/null
docker save "${images[@]}" | docker -H unix:///run/schism-hosts/2.sock load -q >/dev/null

export DOCKER_HOST=unix:///run/schism-hosts/1.sock SCHISM_QUEUE_SECRET=only-for-this-check
for host in 1 2; do ln -s $host.sock /run/schism-hosts/host$host.sock; done
DOCKER_SOCKET='/run/schism-hosts/{{.Node.Hostname}}.sock' IMAGE=schism-worker MANAGER=198.19.255.1 PASSWORD=secret \
  docker stack deploy --resolve-image never -c node_modules/schism/examples/campaigns/stack.yml schism
until docker service logs schism_queue 2>/dev/null | grep -q 'Ready to accept'; do sleep 1; done
nsenter --net=/run/netns/schism-host1 node $schism hunt etcd --backend docker --nodes 3 -w register -f partition,kill --time-limit 5 --seeds 1..4 \
  --queue redis://:secret@198.19.255.1:6379
unset DOCKER_HOST
for host in 1 2; do
  engine=(docker -H "unix:///run/schism-hosts/$host.sock")
  "${engine[@]}" logs "$("${engine[@]}" ps -q --filter name=schism_worker)" 2>&1 | grep 'starts etcd'
  for _ in $(seq 60); do [ -z "$("${engine[@]}" ps -aq --filter label=schism.run)" ] && continue 2; sleep 1; done
  echo "host $host: containers were left behind" >&2
  exit 1
done
echo 'both workers played runs, and left nothing behind'
