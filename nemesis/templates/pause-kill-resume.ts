/**
 * One crash while pauses decide which nodes form the quorum. A minority sleeps and misses writes; one node that has them
 * crashes; the others that have them fall asleep just when the minority wakes up. The minority and the crashed node are then
 * a majority that may know nothing of the writes. Found in NATS JetStream, where the crash must be a power failure, because
 * it acknowledges before it syncs.
 */
import { defineTemplate, minorityOf } from '../../harness/index.ts'

/** The crash comes shortly before the pauses change, s, and the node is back shortly after. */
const BEFORE_S = 0.3
const AFTER_S = 1

export default defineTemplate({
  summary:
    'crashes one node between two pauses, so that the new quorum may lack acknowledged writes',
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
