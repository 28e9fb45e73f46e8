/**
 * Reads faults from the nemesis events of Jepsen, which have no fixed schema. Only reports use them: no checker excuses
 * anything because of a guess.
 *
 * Jepsen records each operation of its nemesis twice, when it begins and when it ends. The names say which operation
 * ends which fault: `stop-partition` ends `start-partition`, `resume` ends `pause`, and `start` ends `kill`.
 */

import type { History, HistoryEvent } from '../../checkers/core/history/history.ts'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import type { Episode, Json } from '../../checkers/shared/fault-events.ts'
import { formatValue } from './text.ts'

interface NemesisOperation {
  readonly invoke: HistoryEvent
  completion?: HistoryEvent
}

export interface JepsenEpisode extends Episode {
  /** For a fault that no operation can end, such as `bitflip`: when it was done. */
  readonly doneAt: number | undefined
}

const BEGINS = /^start-|-start$/
const ENDS = /^(stop|heal|reset|resume|restart|recover|unpause)($|-)|-(stop|heal)$/
/** These operations only look at the cluster. */
const OBSERVES = /^(check|observe)($|-)/
/** The faults that last until another operation ends them, and that `BEGINS` does not match. */
const LASTING = /^(start$|kill|crash|pause|partition|isolate|(bump|strobe)(-clock)?$)/

/** Whether an operation ends a fault, by their names. */
const isEndOf = (f: string, fault: string): boolean => {
  if (/^(re)?start($|-)/.test(f)) return /^(kill|crash)/.test(fault)
  if (/^(resume|unpause)/.test(f)) return fault.startsWith('pause')
  if (f.startsWith('reset')) return /^(bump|strobe)/.test(fault)
  if (f === 'stop' && fault === 'start') return true
  const subject = f.replace(ENDS, '')
  return subject === '' ? !/^(kill|crash|pause)/.test(fault) || f === 'recover' : fault.includes(subject)
}

/** schism's own records have a phase and an episode. */
const isOwnRecord = ({ value }: HistoryEvent): boolean => 'phase' in fieldsOf(value) && 'episode' in fieldsOf(value)

const listOperations = (history: History): readonly NemesisOperation[] => {
  const operations: NemesisOperation[] = []
  for (const event of history.nemesis()) {
    if (OBSERVES.test(event.f) || isOwnRecord(event)) continue
    const last = operations.at(-1)
    if (last?.invoke.f === event.f && !last.completion && event.type !== 'invoke') last.completion = event
    else operations.push({ invoke: event })
  }
  return operations
}

/** Returns the episodes in the order of their starts. */
export const readJepsenEpisodes = (history: History): readonly JepsenEpisode[] => {
  const operations = listOperations(history)
  const fs = new Set(operations.map(({ invoke }) => invoke.f))
  // Beside `kill`, a `start` starts the database, unless the history also has a `stop` for it.
  const isRestart = (f: string): boolean =>
    /^start($|-)/.test(f) && !fs.has(f.replace('start', 'stop')) && fs.has(f.replace('start', 'kill'))
  const episodes: JepsenEpisode[] = []
  let open: number[] = []
  for (const operation of operations) {
    const { f } = operation.invoke
    if (ENDS.test(f) || isRestart(f)) {
      const ended = new Set(hasFailed(operation) ? [] : open.filter((nth) => isEndOf(f, episodes[nth]!.fault)))
      for (const nth of ended) episodes[nth] = { ...episodes[nth]!, ...toHealing(operation) }
      open = open.filter((nth) => !ended.has(nth))
      continue
    }
    const episode = toEpisode(operation, episodes.length)
    if (episode.doneAt === undefined) open.push(episodes.length)
    episodes.push(episode)
  }
  return episodes
}

const hasFailed = ({ completion }: NemesisOperation): boolean =>
  completion?.error !== undefined || completion?.type === 'fail'

const toEvidence = ({ invoke, completion = invoke }: NemesisOperation) => ({
  held: true,
  summary: `the nemesis recorded ${invoke.f}${completion.value == null ? '' : `: ${formatValue(completion.value, 200)}`}`,
})

const toHealing = (operation: NemesisOperation) => {
  const { time } = operation.completion ?? operation.invoke
  return { healedAt: time, endedAt: time, healEvidence: toEvidence(operation) }
}

const toEpisode = (operation: NemesisOperation, episode: number): JepsenEpisode => {
  const { invoke, completion = invoke } = operation
  const isInstalled = !hasFailed(operation)
  return {
    episode,
    fault: invoke.f.replace(BEGINS, ''),
    planned: (invoke.value ?? '') as Json,
    requestedAt: invoke.time,
    installedAt: isInstalled ? completion.time : undefined,
    doneAt: BEGINS.test(invoke.f) || LASTING.test(invoke.f) ? undefined : completion.time,
    healedAt: undefined,
    endedAt: undefined,
    harm: undefined,
    effects: {},
    targets: findTargets(completion.value),
    done: null,
    installMs: isInstalled ? (completion.time - invoke.time) / 1e6 : undefined,
    evidence: isInstalled ? toEvidence(operation) : undefined,
    healEvidence: undefined,
    error: completion.error,
  }
}

/**
 * A result is mostly a map by node. That of a partition, `[:isolated grudge]`, lists the nodes that each one ignores,
 * and its targets are those that ignore the most.
 */
const findTargets = (value: unknown): readonly string[] => {
  const isPartition = Array.isArray(value) && value[0] === 'isolated'
  const byNode: unknown = isPartition ? value[1] : value
  if (typeof byNode !== 'object' || byNode === null || Array.isArray(byNode)) return []
  if (!isPartition) return Object.keys(byNode)
  const sizes = Object.entries(byNode).map(([node, ignored]) => [node, Number(ignored?.length ?? 0)] as const)
  const most = Math.max(...sizes.map(([, size]) => size))
  return sizes.flatMap(([node, size]) => (size === most ? node : []))
}
