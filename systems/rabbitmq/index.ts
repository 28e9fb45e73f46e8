/**
 * RabbitMQ from Debian. Its queue is a Raft group (a quorum queue), or a classic queue that is mirrored on all nodes.
 * The partitions of a log are streams. Clients use any node, which forwards their messages to the leader of the queue.
 */

import { defineSystem, type Image } from '../../harness/index.ts'
import { servers } from '../shared/nodes.ts'
import { openCommands } from './commands.ts'
import { driver } from './connection.ts'
import { enableFeatures, primaries, ready, wallTime } from './health.ts'
import { openLog } from './log.ts'
import { spec } from './nodes.ts'
import { rabbitOptions } from './options.ts'
import { openQueue } from './queue.ts'

const atLeastOnce = '"Use of acknowledgements guarantees at least once delivery" (rabbitmq.com, Reliability Guide)'

const quorum =
  'confirms "will only be issued once a published message has been successfully replicated to a quorum of nodes" ' +
  '(Quorum Queues, Data Safety)'

const streams =
  '"publisher confirms are only issued once the data has been replicated to a quorum of stream replicas", but streams ' +
  '"do not explicitly flush (fsync) the data" (rabbitmq.com, Streams, Data Safety)'

const fromConda = (versions: readonly string[], more: Pick<Image, 'arm64'> = {}): Readonly<Record<string, Image>> =>
  Object.fromEntries(versions.map((version) => [version, { conda: [`rabbitmq-server=${version}`], ...more }]))

export default defineSystem({
  summary: 'RabbitMQ, one replicated queue, or replicated streams',
  drivers: [driver],
  image: { packages: ['rabbitmq-server'] },
  version: '3.10.8',
  versions: {
    '3.8.9': { packages: ['rabbitmq-server'], release: 'bullseye' },
    ...fromConda(['3.8.12', '3.8.14', '3.8.15', '3.12.13'], { arm64: 'none' }),
    ...fromConda(['3.13.7', '4.1.3', '4.2.5']),
    '4.0.5': { packages: ['rabbitmq-server'], release: 'trixie' },
    '4.3.6': { packages: ['rabbitmq-server=4.3.6*'], release: 'sid' },
  },
  upgrades: {
    steps: ['3.12.13', '3.13.7', '4.1.3', '4.2.5', '4.3.6'],
    finish: enableFeatures,
  },
  sizes: { default: 3, allowed: [1, 3, 5] },
  options: rabbitOptions,
  members: servers('n'),
  spec,
  ready,
  // The readiness timeout is long because three nodes need 25 s of CPU time to start, which takes minutes on a busy
  // machine.
  readyMs: 300_000,
  primaries,
  wallTime,
  clients: { queue: openQueue, log: openLog, commands: openCommands },
  claims: ({ queue }) => ({
    queue:
      queue === 'classic'
        ? { model: 'eventual', says: atLeastOnce }
        : { model: 'eventual', says: `${atLeastOnce}; ${quorum}` },
    log: { model: 'eventual', says: streams },
    commands: { model: 'eventual', says: atLeastOnce },
  }),
})
