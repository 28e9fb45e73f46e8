/**
 * Uses pauses to control which nodes form the quorum around a single crash. A minority is paused and misses some
 * writes. One node that has the writes crashes. The remaining nodes are paused just as the minority resumes. The
 * minority and the restarted node now form a majority that may have none of the writes. Jepsen found this in NATS
 * JetStream, which acknowledges before it syncs, so there the crash must be a power failure.
 */
import { defineTemplate, minorityOf } from '../../harness/index.ts'

/**
 * The node crashes `BEFORE_S` seconds before the minority resumes, and restarts `AFTER_S` seconds after the minority
 * resumes.
 */
const BEFORE_S = 0.3
const AFTER_S = 1

export default defineTemplate({
  summary: 'crashes one node between two pauses, so that the new quorum may lack acknowledged writes',
  source: 'nats-io/nats-server#7567; jepsen-io/nats, nemesis pause-kill',
  parameters: {
    dark: {
      type: 'number',
      summary: 'duration of each pause',
      unit: 's',
      min: 2,
      max: 300,
      default: 10,
    },
    quiet: {
      type: 'number',
      summary: 'time before the first fault',
      unit: 's',
      min: 0.5,
      max: 600,
      default: 5,
    },
    unsynced: { type: 'flag', summary: 'whether the crash loses unsynced data', default: true },
  },
  needs: { nodes: 3 },
  schedule: ({ dark, quiet, unsynced }, { topology, random }) => {
    const names = random.shuffle(topology.members.map(({ name }) => name))
    const minority = minorityOf(names.length)
    const swap = quiet + dark
    return {
      episodes: [
        {
          name: 'minority-sleeps',
          at: quiet,
          for: dark,
          fault: 'pause',
          plan: { targets: names.slice(0, minority) },
        },
        {
          name: 'crash',
          at: swap - BEFORE_S,
          for: BEFORE_S + AFTER_S,
          fault: unsynced ? 'lose-unsynced' : 'kill',
          plan: { targets: names.slice(minority, minority + 1) },
        },
        {
          name: 'rest-sleeps',
          at: swap,
          for: dark,
          fault: 'pause',
          plan: { targets: names.slice(minority + 1) },
        },
      ],
    }
  },
})
