/** Chooses the changes and locks of files before which a search holds or kills a step of a visit. */
import { maskIds, type RecordedRun } from '../../../harness/index.ts'

/** Calls of one kind on one file that are closer than this belong together, s. */
const BURST_S = 0.001
/** How often one way to change one kind of file counts in a run. */
const MAX_REPEATS = 8
const ACTIONS = { name: 'creating, renaming or removing', write: 'writing', lock: 'locking', 'lock-part': 'locking' }

/**
 * The first change of a file may come before a check, so later ones count too. But one write is as good a place as the
 * next, and a database locks several parts of a file in a row. Each lock of a whole file counts, because closing the
 * file may have released the one before.
 */
export const listFileChanges = ({ events, calls, fromS, untilS }: RecordedRun) => {
  const repeats = new Map<string, number>()
  const changes = events.filter((event) => event.type === 'file-change').filter(({ at }) => at > fromS && at < untilS)
  return [...Map.groupBy(changes, (change) => change.node)].flatMap(([node, own]) =>
    own.flatMap(({ action, file, at }, index) => {
      const before = own[index - 1]
      const continues = before?.file === file && before.action === action && at - before.at < BURST_S
      if (action === 'unlock' || (continues && (action === 'write' || action === 'lock-part'))) return []
      // Work in the background may change the same files, and must not take the places of a call.
      const when = calls.some(({ endS }) => at <= endS) ? '' : ' in the background'
      const row = `${node}: ${ACTIONS[action]} ${maskIds(file)}${when}`
      const count = (repeats.get(row) ?? 0) + 1
      repeats.set(row, count)
      const plan = { targets: [node], call: 'file-change' as const, nth: index + 1 }
      return count <= MAX_REPEATS ? [{ action, at, row, place: `${row} ${count}`, plan }] : []
    }),
  )
}
