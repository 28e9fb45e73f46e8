/**
 * Checks the commands of an Antithesis test template by their exit codes. `checkers/run/assertions.ts` judges the
 * assertions that they make. O(n).
 * - `command-failed`: a command exited with another code than 0, and schism had not killed it.
 */

import type { Anomaly, Checker, CheckerPlugin } from '../core/checker.ts'
import type { History, Operation } from '../core/history/history.ts'
import { UnsupportedOperationError } from '../core/model.ts'
import { withRules } from '../core/rule.ts'
import { templateRules } from '../rules/invariants.ts'
import { defineChecker, makeVerdict } from '../shared/define-checker.ts'
import { readEpisodes } from '../shared/fault-events.ts'
import { abbreviateList, formatTime } from '../shared/format.ts'

/** An executable of a template, and the container that has it. */
export type TemplateCommand = { readonly node: string; readonly name: string }

export type CommandResult = {
  readonly exitCode: number
  /** The end of what it printed. */
  readonly output: string
  /** It has asked to stop the faults, which schism cannot do. So it proves nothing. */
  readonly stopsFaults?: true
}

export type TemplateListing = {
  /** The run's template, and all that the images have. */
  readonly template: string
  readonly templates: readonly string[]
  readonly commands: readonly TemplateCommand[]
  /** The `first_` command, which has run before the history began. */
  readonly first?: TemplateCommand & CommandResult
}

export type AntithesisCall =
  /** Both are invoked with null. `finish` waits until no command runs. */
  | { readonly f: 'list' | 'finish'; readonly value: TemplateListing | null }
  /** `f` is the name of a command. It is invoked with its container and its seed. */
  | {
      readonly f: `${string}_${string}`
      readonly value: { readonly node: string; readonly seed: number } | CommandResult
    }

/**
 * The shell's exit codes for a file that it cannot execute, and for an interpreter or a program that it cannot find.
 */
const NOT_EXECUTED = [126, 127]
/** The exit codes after SIGKILL and SIGTERM. */
const KILLED = [137, 143]
const QUOTED_LINES = 3

const isFinal = (name: string): boolean => /^(eventually|finally)_/.test(name)

type Ended = TemplateCommand & CommandResult & { readonly operation: Operation }

const listEnded = (history: History, operations: readonly Operation[]): readonly Ended[] => {
  const episodes = readEpisodes(history)
  return operations.flatMap((operation) => {
    const { invoke, completion, outcome } = operation
    if (outcome !== 'ok' || !invoke.f.includes('_')) return []
    const { node } = (invoke.value ?? {}) as TemplateCommand
    const result = (completion!.value ?? {}) as CommandResult
    if (typeof result.exitCode !== 'number')
      throw new UnsupportedOperationError(`operation ${invoke.index}: expected a result with an exitCode`)
    const wasHit = episodes.some(
      ({ targets, requestedAt, endedAt = Infinity }) =>
        targets.includes(node) && requestedAt <= completion!.time && invoke.time <= endedAt,
    )
    if (wasHit && KILLED.includes(result.exitCode)) return []
    // Before the first fault, a command has the quiet that it asks for.
    const isQuiet = episodes.every(({ requestedAt }) => requestedAt > completion!.time)
    const { stopsFaults: _, ...judged } = result
    return [{ ...(isQuiet ? judged : result), node, name: invoke.f, operation }]
  })
}

const describe = ({ name, node, exitCode, output, operation }: Ended): string => {
  const lines = String(output).split('\n').slice(-QUOTED_LINES).join('; ')
  const when = formatTime(operation.completion!.time)
  return `${name} on ${node} exited with ${exitCode} at ${when}${lines && `: ${lines}`}`
}

const toAnomaly = (failure: Ended): Anomaly => ({
  type: 'command-failed',
  summary: describe(failure),
  ops: [failure.operation.invoke.index],
})

const listNotes = (listing: TemplateListing, operations: readonly Operation[], all: readonly Ended[]) => {
  const called = new Set(operations.map(({ invoke }) => invoke.f))
  const names = [...new Set(listing.commands.map(({ name }) => name))]
  const lists = {
    'this run did not use the templates': listing.templates.filter((one) => one !== listing.template),
    'this run did not start': names.filter((name) => !called.has(name) && name !== listing.first?.name),
    'not judged, because they asked to stop the faults': all.flatMap((one) => (one.stopsFaults ? [one.name] : [])),
  }
  return Object.entries(lists).flatMap(([text, list]) =>
    list.length === 0 ? [] : [`${text}: ${abbreviateList([...new Set(list)])}`],
  )
}

export const templateChecker: Checker = withRules(
  Object.values(templateRules),
  defineChecker('antithesis', (history) => {
    const operations = [...history.operations()]
    const listed = operations.find(({ invoke, outcome }) => outcome === 'ok' && !invoke.f.includes('_'))
    const listing = listed?.completion?.value as TemplateListing | undefined
    if (listed === undefined || !Array.isArray(listing?.commands) || !Array.isArray(listing.templates))
      throw new UnsupportedOperationError('expected a list or a finish that returned the commands of a template')
    const first = listing.first ? [{ ...listing.first, operation: listed }] : []
    const all = [...first, ...listEnded(history, operations)]
    const judged = all.filter(({ stopsFaults }) => !stopsFaults)
    const failures = judged.filter(({ exitCode }) => exitCode !== 0)
    const unexecuted = failures.find(({ exitCode }) => NOT_EXECUTED.includes(exitCode))
    const unfinished = operations.find(({ invoke, outcome }) => isFinal(invoke.f) && outcome !== 'ok')
    const byName = new Map(failures.toReversed().map((failure) => [failure.name, failure]))
    const hasFinished = operations.some(({ invoke, outcome }) => invoke.f === 'finish' && outcome === 'ok')
    const checks = listing.commands.filter(({ name }) => isFinal(name)).length
    const checked = judged.filter(({ name }) => isFinal(name)).length
    const drivers = judged.filter(({ name }) => name.includes('_driver_')).length
    const anytime = judged.filter(({ name }) => name.startsWith('anytime_')).length
    const hasDrivers = listing.commands.some(({ name }) => name.includes('_driver_'))
    const unjudged = all.find(({ name }) => !judged.some((one) => one.name === name))
    const verdict = makeVerdict(
      // If a command could not start, the failures of the others may follow from that.
      unexecuted ? [] : failures.filter((one) => byName.get(one.name) === one).map(toAnomaly),
      [
        unexecuted && `a command could not be executed: ${describe(unexecuted)}`,
        unjudged && `${unjudged.name} was never judged, because it asks to stop the faults`,
        unfinished && `${unfinished.invoke.f} did not end: ${unfinished.completion?.error}`,
        hasFinished && checked >= checks
          ? undefined
          : {
              code: 'no-final-reads',
              reason: `only ${checked} of the template's ${checks} final checks have run; finally_ needs drivers that end by themselves`,
            },
      ],
      {
        commands: judged.length,
        drivers,
        checks: checked,
        tested: (hasDrivers ? drivers : anytime) + checked,
      },
      undefined,
    )
    return { ...verdict, notes: listNotes(listing, operations, all) }
  }),
)

export default {
  summary: 'the commands of an Antithesis test template exit with 0',
  check: templateChecker,
} satisfies CheckerPlugin
