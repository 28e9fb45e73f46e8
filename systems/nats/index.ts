/**
 * NATS 2.9 with JetStream from Debian, with default settings: one stream on three servers. Clients use any server,
 * which forwards their messages to the stream's leader. This version has two known problems: several concurrent
 * compare-and-sets may succeed even without faults (github.com/nats-io/nats-server/issues/4320, fixed in 2.9.21), and
 * an acknowledged message is on a majority of the servers, but not necessarily on their disks.
 */
import { defineSystem } from '../../harness/index.ts'
import { servers } from '../shared/nodes.ts'
import { openRegister, openSet } from './clients.ts'
import { openCommands } from './commands.ts'
import { driver } from './driver.ts'
import { primaries, ready, wallTime } from './health.ts'
import { openLog } from './log.ts'
import { spec } from './nodes.ts'
import { openQueue } from './queue.ts'
import { openWatch } from './watch.ts'

const writes =
  'at least once: what is acknowledged is persisted; "for writes […], the formal consistency model of NATS ' +
  'JetStream is Linearizable" (docs.nats.io, JetStream)'

const atLeader = '"more consistent results can be achieved by sending get requests to the leader"'

const direct = 'reads "may be served by followers", and "we don\'t guarantee read your writes"'

export default defineSystem({
  summary: 'NATS JetStream, one replicated stream (Raft)',
  drivers: [driver],
  image: { packages: ['nats-server'] },
  version: '2.9.10',
  versions: {
    '2.10.27': { packages: ['nats-server'], release: 'trixie' },
    '2.15.1': { packages: ['nats-server=2.15.1*'], release: 'sid' },
  },
  upgrades: { steps: ['2.9.10', '2.10.27', '2.15.1'] },
  sizes: { default: 3, allowed: [3, 5] },
  options: {
    reads: {
      type: 'choice',
      summary: "server for reads of a register: the stream's leader, or any replica (direct get)",
      choices: ['leader', 'direct'],
      default: 'leader',
    },
    sync: {
      type: 'choice',
      summary: 'when data is flushed to disk: every two minutes, or after every write (from version 2.10 on)',
      choices: ['periodically', 'always'],
      default: 'periodically',
    },
  },
  members: servers('n'),
  spec,
  hasAllInDataFolder: true,
  ready,
  primaries,
  wallTime,
  clients: {
    register: openRegister,
    set: openSet,
    watch: openWatch,
    commands: openCommands,
    log: openLog,
    queue: openQueue,
  },
  claims({ reads }) {
    return {
      // NATS promises linearizability only for writes, wherever a client reads.
      register: {
        model: 'linearizable-writes',
        says: `${writes}; ${reads === 'direct' ? direct : atLeader}`,
      },
      set: {
        model: 'eventual',
        says: `${writes}; a set is read by a consumer, of which it says nothing`,
      },
      commands: { model: 'eventual', says: writes },
      queue: {
        model: 'eventual',
        says: `${writes}; a consumer delivers again what is not acknowledged`,
      },
      log: {
        model: 'eventual',
        hasConsumerGroups: true,
        says: `${writes}; a consumer gets messages in their order`,
      },
      watch: {
        model: 'eventual',
        says: `${writes}; an ordered consumer gets all messages in order, and starts again after a gap`,
      },
    }
  },
})
