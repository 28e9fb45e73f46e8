/** Tests that real containers follow the compose file: start order, names, volumes, files, environment and helpers. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { RunningCluster } from '../backends/cluster.ts'
import { dockerCluster } from '../backends/docker/docker.ts'
import { listLeftovers } from '../backends/docker/testing/toy-cluster.ts'
import { baseImage } from '../backends/shared/engine/dockerfile.ts'
import { loadCatalog } from '../base/catalog.ts'
import { resolveSystem } from './resolve.ts'

const folder = mkdtempSync(join(tmpdir(), 'schism-composed-'))
const never = new AbortController().signal
const runId = `compose-${process.pid}`

const composeFile = `
name: composed
services:
  setup:
    image: ${baseImage}
    command: sh -c "sleep 0.3; echo made > /shared/by-setup"
    volumes: [shared:/shared]
  seed:
    image: ${baseImage}
    entrypoint: [sh, -c]
    command: ["sleep 0.3; touch /tmp/well; exec sleep 1000"]
    healthcheck: {test: test -f /tmp/well}
    container_name: the-seed
  node:
    build:
      context: .
      args: {GREETING: hello}
      additional_contexts: {settings: conf}
    command: ["--own", "argument"]
    environment: {SIZE: 3}
    working_dir: /srv
    depends_on:
      setup: {condition: service_completed_successfully}
      seed: {condition: service_healthy}
    expose: [80]
    scale: 2
    volumes:
      - /var/lib/own
      - shared:/shared
      - ./conf:/etc/own
      - ./read-only.txt:/read-only.txt:ro
    secrets: [password]
volumes:
  shared:
secrets:
  password: {file: ./password.txt}
`

const dockerfile = `FROM ${baseImage}
ARG GREETING
COPY --from=settings own.conf /built.conf
RUN echo $GREETING > /greeting && mkdir -p /var/lib/own && echo image > /var/lib/own/from-image
ENTRYPOINT ["sh", "-c", "cp /shared/by-setup /var/lib/own/seen; echo $@ >> /var/lib/own/arguments; exec sleep 1000", "sh"]
`

describe('services of a compose file in containers', () => {
  let cluster: RunningCluster
  const inNode = (node: string, command: string): Promise<string> =>
    cluster.exec(node, ['sh', '-c', command]).then((text) => text.trim())

  beforeAll(async () => {
    mkdirSync(join(folder, 'conf'))
    for (const [name, text] of Object.entries({
      'docker-compose.yml': composeFile,
      Dockerfile: dockerfile,
      'conf/own.conf': 'mine',
      'read-only.txt': 'theirs',
      'password.txt': 'secret',
    }))
      writeFileSync(join(folder, name), text)
    const {
      spec: { system: name },
      system,
    } = await resolveSystem(
      { compose: ['docker-compose.yml'], services: ['node'], client: 'http' },
      { catalog: await loadCatalog(), folder },
    )
    cluster = await dockerCluster.up({
      runId,
      systemName: name,
      system,
      nodes: 2,
      options: {},
      progress: () => {},
      signal: never,
    })
  })
  afterAll(async () => {
    await cluster?.down()
    rmSync(folder, { recursive: true, force: true })
    expect(await listLeftovers(runId)).toEqual([])
  })

  test('become nodes that start after their dependencies', async () => {
    expect(cluster.nodes.map(({ name }) => name)).toEqual(['node-1', 'node-2'])
    await expect.poll(() => inNode('node-2', 'cat /var/lib/own/seen')).toBe('made')
  })

  test('start with the configured build, command, working folder and environment', async () => {
    expect(await inNode('node-1', 'cat /greeting /var/lib/own/arguments')).toBe('hello\n--own argument')
    expect(await inNode('node-1', 'cat /built.conf')).toBe('mine')
    expect(await inNode('node-1', 'pwd; echo $SIZE')).toBe('/srv\n3')
  })

  test('resolve each other and their helpers by their compose names', async () => {
    const found = await inNode('node-1', 'getent hosts seed the-seed node-2 node | wc -l')
    expect(Number(found)).toBeGreaterThanOrEqual(4)
  })

  test('see their mounts, and cannot change the files on the host', async () => {
    expect(await inNode('node-1', 'cat /etc/own/own.conf /read-only.txt /run/secrets/password')).toBe(
      'minetheirssecret',
    )
    await inNode('node-1', 'echo changed > /etc/own/own.conf')
    expect(readFileSync(join(folder, 'conf', 'own.conf'), 'utf8')).toBe('mine')
    expect(await inNode('node-2', 'cat /etc/own/own.conf')).toBe('changed')
    await expect(inNode('node-1', 'echo x > /read-only.txt')).rejects.toThrow(/Read-only/)
    await inNode('node-1', 'echo two > /shared/by-node')
    expect(await inNode('node-2', 'cat /shared/by-node')).toBe('two')
  })

  test('keep their data after a kill and lose it after a wipe, and a kill does not affect helpers', async () => {
    const { kill, start, wipe, isWiped } = cluster.processes!
    await kill(['node-1', 'node-2'])
    await start(['node-1', 'node-2'])
    expect(await inNode('node-1', 'cat /var/lib/own/from-image; wc -l < /var/lib/own/arguments')).toBe('image\n2')
    expect(await inNode('seed', 'echo alive')).toBe('alive')
    await kill(['node-2'])
    await wipe(['node-2'])
    expect(await isWiped('node-2')).toBe(true)
    await start(['node-2'])
  })

  test('save their logs, including those of helpers', async () => {
    const logs = join(folder, 'logs')
    await cluster.saveLogs(logs)
    expect(readdirSync(logs).toSorted()).toEqual(['node-1.log', 'node-2.log', 'seed.log', 'setup.log'])
  })
})
