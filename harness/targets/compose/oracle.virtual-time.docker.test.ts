/**
 * Docker Compose is the oracle: the services of a project must observe the same there, in schism's containers and on
 * virtual time.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { locateLog } from '../../../results/store.ts'
import { requireToolchain } from '../../testing/toolchains.ts'

const root = join(import.meta.dirname, '../../..')

/**
 * A service that runs a script. `say` notes a line under the name of a row, and `count` prints how often the service
 * has started.
 */
const service = (row: string, script: string, more: object = {}) => {
  const say = `say() { echo "${row}: $*" >> /shared/log; }`
  const count = `count() { echo >> /shared/${row}.starts; wc -l < /shared/${row}.starts; }`
  const command = ['sh', '-c', `${say}; ${count}; ${script}`.replaceAll('$', '$$$$')]
  return { image: 'schism/base:bookworm', command, volumes: ['shared:/shared'], ...more }
}

const STAY = 'exec sleep 1000'
/** The first two processes end when the clients have begun, and the third stays. */
const endTwice = (code: number) =>
  `n=$(count); say start $n; [ $n = 3 ] && ${STAY}; until [ -e /shared/begun ]; do sleep 0.2; done; exit ${code}`

const FIND_TERMINALS =
  'for fd in 0 1 2; do [ -t $fd ] && say $fd; done; (echo to the terminal > /dev/tty) && say controlling'

const waitFor = (name: string, condition: string) => ({ depends_on: { [name]: { condition } } })

const mount = (volume: string) => ({ volumes: ['shared:/shared', volume] })
const awaitFiles = (path: string, count: number) => `until [ $(ls ${path} | wc -l) = ${count} ]; do sleep 0.2; done`

/** For each row: its services, and what they say. */
const rows = (image: string): Record<string, readonly [services: object, said: readonly string[]]> => ({
  always: [{ always: service('always', endTwice(0), { restart: 'always' }) }, ['start 1', 'start 2', 'start 3']],
  policy: [
    {
      policy: service('policy', endTwice(0), { deploy: { restart_policy: { condition: 'any' } } }),
    },
    ['start 1', 'start 2', 'start 3'],
  ],
  helper: [
    { redis: service('helper', endTwice(0), { restart: 'unless-stopped', expose: ['6379'] }) },
    ['start 1', 'start 2', 'start 3'],
  ],
  retry: [
    { retry: service('retry', 'n=$(count); say try $n; [ $n = 2 ]', { restart: 'on-failure' }) },
    ['try 1', 'try 2'],
  ],
  folder: [
    {
      reader: service(
        'folder',
        `say $(cat /in/old); ${awaitFiles('/in/new', 1)}; say new; ${STAY}`,
        mount('./box:/in:ro'),
      ),
      writer: service('folder', `touch /out/new; ${STAY}`, mount('./box:/out')),
    },
    ['new', 'old'],
  ],
  inner: [
    {
      outer: service('inner', `${awaitFiles('/all/part', 1)}; say $(ls /all/part); ${STAY}`, mount('./tree:/all')),
      inner: service('inner', `touch /part/new; ${STAY}`, mount('./tree/part:/part')),
    },
    ['new'],
  ],
  file: [
    {
      follower: service(
        'file',
        `until grep -q new /in; do sleep 0.2; done; say $(cat /in); ${STAY}`,
        mount('./file:/in:ro'),
      ),
      appender: service('file', `echo new >> /out; ${STAY}`, mount('./file:/out')),
    },
    ['old new'],
  ],
  volume: [
    {
      twins: service('volume', `mktemp -p /own; ${awaitFiles('/own', 2)}; say both; ${STAY}`, {
        ...mount('twins:/own'),
        deploy: { replicas: 2 },
      }),
    },
    ['both', 'both'],
  ],
  job: [{ job: service('job', endTwice(0)) }, ['start 1']],
  order: [
    {
      last: service('order', `say last; ${STAY}`, waitFor('middle', 'service_healthy')),
      middle: service('order', `sleep 1; say middle; touch /tmp/up; ${STAY}`, {
        ...waitFor('first', 'service_completed_successfully'),
        healthcheck: { test: 'test -e /tmp/up', interval: '500ms', retries: 100 },
      }),
      first: service('order', 'sleep 0.5; say first'),
    },
    ['first', 'middle', 'last'],
  ],
  input: [
    {
      open: service('input', `timeout 1 cat; say open $?; ${STAY}`, { stdin_open: true }),
      closed: service('input', `timeout 1 cat; say closed $?; ${STAY}`),
    },
    ['closed 0', 'open 124'],
  ],
  terminal: [
    {
      terminal: service('terminal', `${FIND_TERMINALS}; timeout --foreground 1 cat; say input $? $TERM; ${STAY}`, {
        tty: true,
      }),
      plain: service('terminal', `${FIND_TERMINALS}; ${STAY}`),
    },
    ['0', '1', '2', 'controlling', 'input 124 xterm'],
  ],
  files: [
    {
      files: service('files', `touch /a; a=$?; touch /run/a; say $a $?; ${STAY}`, {
        read_only: true,
        tmpfs: ['/run'],
      }),
    },
    ['1 0'],
  ],
  names: [
    {
      names: service('names', `say $(cat /etc/hostname) $A $PWD $(getent hosts other | wc -l); ${STAY}`, {
        hostname: 'own',
        environment: { A: 'a' },
        working_dir: '/tmp',
        networks: { default: { aliases: ['other'] } },
      }),
    },
    ['own a /tmp 1'],
  ],
  steps: [
    {
      prepared: service('steps', `say service $(cat /own/made /unnamed/made /edited) $(ls /tmp/made); ${STAY}`, {
        // The name of the observer resolves only once it runs.
        depends_on: {
          before: { condition: 'service_completed_successfully' },
          observer: { condition: 'service_started' },
        },
        image,
        working_dir: '/tmp',
        environment: { A: 'a', B: 'b' },
        volumes: ['shared:/shared', 'prepared:/own', './edited:/edited'],
        pre_start: [
          {
            command: service('steps', 'sleep 0.5; say first $A $B $PWD $BUILT; echo 1 | tee /own/made /tmp/made')
              .command,
            environment: { B: 'own' },
          },
          {
            command: service(
              'steps',
              'say second $PWD $BUILT $(getent hosts observer | wc -l); echo 2 | tee /unnamed/made >> /edited',
            ).command,
            image: 'schism/base:bookworm',
            working_dir: '/own',
          },
        ],
      }),
      before: service('steps', 'sleep 0.5; say before'),
    },
    ['before', 'first a own / yes', 'second /own 1', 'service 1 2 old 2'],
  ],
  once: [
    {
      several: service('once', `say $(cat /shared/once); ${STAY}`, {
        deploy: { replicas: 2 },
        pre_start: [{ command: 'sh -c "echo step >> /shared/once"' }],
      }),
    },
    ['step', 'step'],
  ],
  replicas: [
    {
      none: service('replicas', `say none; ${STAY}`, { deploy: { replicas: 0 } }),
      two: service('replicas', `say two; ${STAY}`, { deploy: { replicas: 2 } }),
    },
    ['two', 'two'],
  ],
  image: [
    {
      builder: service('image', STAY, { image, build: '.' }),
      sibling: service('image', `say $BUILT; ${STAY}`, { image, pull_policy: 'never' }),
    },
    ['yes'],
  ],
})

/** Serves the lines so far, once the project is up. */
const SERVER = `use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 80, Listen => 9, ReuseAddr => 1);
while ($c = $s->accept) { next unless <$c>; 1 while <$c> =~ /\\S/; system("touch /shared/begun"); $t = \`cat /shared/log\`;
print $c "HTTP/1.1 200 OK\\r\\nconnection: close\\r\\n\\r\\n$t"; close $c }`

const TEST = `import { always, defineTest } from 'schism/test'
export default defineTest({
  compose: 'compose.yaml',
  actions: { read: (app) => app.get('http://observer/') },
  invariants: { 'it answers': always('read', () => true) },
})`

test('the services of a project observe the same under Docker Compose, in containers and on virtual time', async (context) => {
  await requireToolchain(context, 'docker-compose config --help | grep -- --format')
  const cwd = mkdtempSync(join(tmpdir(), 'schism-oracle-'))
  const name = basename(cwd).toLowerCase()
  const compose = (...words: string[]) => execa('docker-compose', words, { cwd, env: { DOCKER_BUILDKIT: '0' } })
  onTestFinished(async () => {
    // Compose stops all containers at once, which can deadlock Docker 20.10 (moby/moby#46661).
    const { stdout } = await execa('docker', ['ps', '-aq', '--filter', `label=com.docker.compose.project=${name}`])
    for (const id of stdout.split('\n').filter(Boolean)) await execa('docker', ['rm', '-fv', id], { reject: false })
    await compose('down', '--volumes').catch(() => {})
    // A failed `down` leaves the network behind.
    await execa('docker', ['network', 'rm', `${name}_default`], { reject: false })
    await execa('docker', ['rmi', name], { reject: false })
    rmSync(cwd, { recursive: true, force: true })
  })
  const table = Object.entries(rows(name))
  const observer = {
    ...service('', ''),
    command: ['perl', '-e', SERVER.replaceAll('$', '$$$$')],
    expose: ['80'],
  }
  const services = Object.assign({ observer }, ...table.map(([, [some]]) => some))
  const project = {
    name,
    services,
    volumes: { shared: {}, twins: {}, prepared: {} },
    networks: { default: { internal: true } },
  }
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify(project))
  writeFileSync(join(cwd, 'Dockerfile'), 'FROM schism/base:bookworm\nENV BUILT=yes\nVOLUME /unnamed\n')
  writeFileSync(join(cwd, 'test.mjs'), TEST)
  for (const folder of ['box', 'tree']) mkdirSync(join(cwd, folder))
  for (const file of ['file', 'edited']) writeFileSync(join(cwd, file), 'old\n')
  writeFileSync(join(cwd, 'box/old'), 'old')
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(root, join(cwd, 'node_modules/schism'))

  const listLines = (log: string, row: string) => {
    const lines = log.match(new RegExp(`(?<=^${row}: ).*`, 'gm')) ?? []
    return ['order', 'steps'].includes(row) ? lines : lines.toSorted()
  }
  const byRow = (log: string) => Object.fromEntries(table.map(([row]) => [row, listLines(log, row)]))
  const expected = Object.fromEntries(table.map(([row, [, said]]) => [row, said]))
  for (const [backend, seconds] of [
    ['virtual-time', 5],
    ['docker', 20],
  ]) {
    const options = `--backend ${backend} --faults none --time-limit ${seconds} --rate 2 --seed 1 --store ${backend}`
    const argv = [join(root, 'bin/schism.mjs'), 'test', 'test.mjs', ...options.split(' ')]
    const { all, exitCode } = await execa('node', argv, { cwd, all: true, reject: false })
    expect(exitCode, all).toBe(0)
    const lines = readFileSync(join(cwd, `${backend}/latest/history.jsonl`), 'utf8')
      .trim()
      .split('\n')
    const last = lines.map((line) => JSON.parse(line)).findLast(({ type }) => type === 'ok')
    expect(byRow(last.value), `${backend}`).toEqual(expected)
    const log = readFileSync(locateLog(join(cwd, `${backend}/latest/logs`), 'terminal'), 'utf8')
    expect(log).toMatch(/^\S+Z to the terminal\n$/)
  }

  await execa('docker', ['build', '--tag', name, '.'], { cwd })
  await compose('up', '--detach', '--no-build')
  await compose('exec', '-T', 'observer', 'touch', '/shared/begun')
  const observe = async () => byRow((await compose('exec', '-T', 'observer', 'cat', '/shared/log')).stdout)
  await expect.poll(observe, { interval: 1000, timeout: 60_000 }).toEqual(expected)
})
