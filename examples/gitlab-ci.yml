# Jobs for GitLab: include this file, extend .schism, or .schism-shard and .schism-merge.
#
#   SCHISM_SOURCE    where to clone schism from
#   SCHISM_VERSION   a tag or branch of it
#   SCHISM_OPTIONS   more options of "schism ci"
#
# Containers need an engine: a shell executor with Docker, or the Docker executor with "privileged", where the Debian
# image below gets one. Without any, simulations run all the same. For Docker-in-Docker, add this to your job:
#
#   services: ['docker:dind']
#   variables:
#     DOCKER_HOST: tcp://docker:2376
#     DOCKER_TLS_CERTDIR: /certs

variables:
  SCHISM_VERSION: main
  SCHISM_OPTIONS: ''

.schism-build:
  image: node:26-bookworm
  before_script:
    - git clone --depth 1 --branch "$SCHISM_VERSION" "$SCHISM_SOURCE" /tmp/schism
    - (cd /tmp/schism && npm ci --ignore-scripts --no-audit --no-fund && npm run build)

# All findings, tests and hunts in one job. The cache has what the hunts have covered.
.schism:
  extends: .schism-build
  script:
    - bash /tmp/schism/scripts/install-docker.sh || echo 'no containers here'
    - node /tmp/schism/bin/schism.mjs ci $SCHISM_OPTIONS
  cache:
    key: schism-job-$CI_JOB_NAME_SLUG
    fallback_keys: [schism-shard-1]
    when: always
    paths:
      - results/runs/ci/runs/hunts
  artifacts:
    when: always
    expire_in: 30 days
    paths:
      - results/runs/ci
    reports:
      junit: results/runs/ci/junit.xml

# One part of it: give the job "parallel", and a later stage a job that extends .schism-merge.
.schism-shard:
  extends: .schism-build
  script:
    - bash /tmp/schism/scripts/install-docker.sh || echo 'no containers here'
    - node /tmp/schism/bin/schism.mjs ci $SCHISM_OPTIONS --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL"
  after_script:
    - mkdir -p shards && cp -r results/runs/ci "shards/$CI_NODE_INDEX"
  cache:
    key: schism-shard-$CI_NODE_INDEX
    when: always
    paths:
      - results/runs/ci/runs/hunts
  artifacts:
    when: always
    expire_in: 30 days
    paths:
      - shards

# One report and one exit code for all parts.
.schism-merge:
  extends: .schism-build
  when: always
  script:
    - node /tmp/schism/bin/schism.mjs merge shards
  artifacts:
    when: always
    expire_in: 30 days
    paths:
      - results/runs/ci
    reports:
      junit: results/runs/ci/junit.xml
