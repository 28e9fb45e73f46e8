/**
 * Clients broadcast uniquely numbered messages at every node, and read the sequence that a node has delivered. Each key
 * is a channel with one guarantee, from best-effort to total order, and is checked against that guarantee only. After
 * healing and a settling period, every thread reads every channel twice, with a pause in between: a message that any
 * node shows in the first round must be on all nodes in the second. Maelstrom's workload of the same name checks sets;
 * this one checks sequences.
 */

import {
  type BroadcastPromise,
  broadcastPromises,
  createBroadcastChecker,
} from '../checkers/data-types/broadcast/index.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { type BroadcastCall, type Checker, defineWorkload } from '../harness/index.ts'
import {
  iterateRandomly,
  later,
  milliseconds,
  phases,
  readByAll,
  type Stream,
  stream,
} from '../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

/** One in this many calls is a read. */
const CALLS_PER_READ = 12

export default defineWorkload({
  summary: 'broadcast: does every node deliver every message once, in the promised order?',
  client: 'broadcast',
  safe: ['read'],
  promises: promiseLevelsByWorkload.finalState,
  options: {
    promise: {
      type: 'choice',
      summary: 'guarantee to test; all: one channel for each guarantee',
      choices: ['all', ...broadcastPromises],
      default: 'all',
    },
    settle: {
      type: 'duration',
      summary: 'pause before the final reads; nodes get half of it to deliver a message that another has shown',
      unit: 'ms',
      min: 0,
      max: 600_000,
      default: 2000,
    },
  },
  plan({ random, options }) {
    const channels = broadcastPromises.filter((one) => options.promise === 'all' || options.promise === one)
    const graceMs = options.settle / 2
    const settleNs = milliseconds(options.settle)
    const read = (channel: BroadcastPromise): BroadcastCall => ({
      f: 'read',
      key: channel,
      value: null,
    })
    const all = readByAll(channels.map(read))
    const checkers = channels.map((promise): [string, Checker<BroadcastCall>] => [
      `broadcast ${promise}`,
      createBroadcastChecker({ promise, channel: promise, graceMs }),
    ])
    return {
      generator: generateCalls(stream(random.fork('broadcast').seed), channels, read),
      final: phases(later(settleNs, all), later(milliseconds(graceMs), all)),
      checkers: {
        ...Object.fromEntries(checkers),
        stats: createStatsChecker({ needs: ['broadcast', 'read'] }),
      },
    }
  },
})

const generateCalls = (
  randomStream: Stream,
  channels: readonly BroadcastPromise[],
  read: (channel: BroadcastPromise) => BroadcastCall,
) =>
  iterateRandomly<number, BroadcastCall>(randomStream, 1, (rng, message) => {
    const channel = channels[rng.int(0, channels.length - 1)]!
    if (rng.int(1, CALLS_PER_READ) === 1) return [read(channel), message]
    return [{ f: 'broadcast', key: channel, value: message }, message + 1]
  })
