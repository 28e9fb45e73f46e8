/**
 * Plays an Antithesis test template: the prefix of a command's name says when it runs, and what may run beside it.
 * Antithesis ends each branch of a run with one final check. A run of schism has no branches, so it ends with all of
 * them, one by one.
 */
import type { HistoryEvent } from '../checkers/core/history/history.ts'
import { templateChecker } from '../checkers/data-types/antithesis.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import {
  type AntithesisCall,
  type Client,
  DefiniteError,
  defineWorkload,
  type Generator,
  type Random,
  type TemplateCommand,
  type TemplateListing,
} from '../harness/index.ts'
import { done, once, phases } from '../harness/run/generators/index.ts'

const MAX_SEED = 2 ** 31 - 1

/** What the history has shown of the template so far. */
class Progress {
  commands: readonly TemplateCommand[] = []
  /** The names of the commands that run, by process. */
  readonly running = new Map<HistoryEvent['process'], string>()
  hasDriven = false
  /** Whether a command has not ended by itself. */
  hasKilled = false

  observe({ type, f, process, value }: HistoryEvent<AntithesisCall>): void {
    if (f === 'list' || f === 'finish') {
      if (type === 'ok') this.commands = (value as TemplateListing).commands
    } else if (type === 'invoke') {
      this.running.set(process, f)
      this.hasDriven ||= f.includes('_driver_')
    } else {
      this.running.delete(process)
      this.hasKilled ||= type === 'info'
    }
  }

  list(...prefixes: readonly string[]): readonly TemplateCommand[] {
    return this.commands.filter(({ name }) => prefixes.some((prefix) => name.startsWith(prefix)))
  }

  countRunning(...prefixes: readonly string[]): number {
    return [...this.running.values()].filter((name) => prefixes.some((one) => name.startsWith(one))).length
  }
}

/** The prefixes of the commands that must not run beside this one. */
const listRivals = (name: string): readonly string[] => {
  if (name.startsWith('parallel_')) return ['serial_', 'singleton_']
  return name.includes('_driver_') ? ['parallel_', 'serial_', 'singleton_'] : []
}

/**
 * Fails a command while one that excludes it is running. Minimizing can make the two overlap, which would cause a false
 * violation.
 */
const guardClient = (client: Client<AntithesisCall>, progress: Progress): Client<AntithesisCall> => ({
  ...client,
  async invoke(call, signal) {
    const rivals = listRivals(call.f)
    const itself = rivals.some((prefix) => call.f.startsWith(prefix)) ? 1 : 0
    if (progress.countRunning(...rivals) > itself) throw new DefiniteError('another driver runs')
    return client.invoke(call, signal)
  },
})

const toCall = ({ name, node }: TemplateCommand, random: Random): AntithesisCall => ({
  f: name as `${string}_${string}`,
  value: { node, seed: random.int(0, MAX_SEED) },
})

/** Chooses the next command; undefined if it must wait. A run has either one singleton driver, or the other drivers. */
const chooseCommand = (progress: Progress, run: Random, turn: Random): TemplateCommand | undefined => {
  const all = progress.list('singleton_', 'parallel_', 'serial_')
  const lead = all.length > 0 ? run.fork('lead').pick(all) : undefined
  const isSingleton = lead?.name.startsWith('singleton_') === true
  if (lead && !progress.hasDriven) return lead
  const drivers = isSingleton ? [] : progress.list('parallel_', 'serial_')
  const checks = progress.countRunning('anytime_') > 0 ? [] : progress.list('anytime_')
  if (drivers.length + checks.length === 0) return undefined
  const next = turn.pick([...drivers, ...checks])
  return progress.countRunning(...listRivals(next.name)) > 0 ? undefined : next
}

/** The choice depends only on the turn, so a serial driver keeps its turn until the parallel ones have ended. */
const generateCommands = (progress: Progress, run: Random, turn = 0): Generator<AntithesisCall> => ({
  step({ free: [thread], time }) {
    const random = run.fork(String(turn))
    const command = chooseCommand(progress, run, random)
    if (thread === undefined || command === undefined) return { kind: 'pending', next: this }
    const next = generateCommands(progress, run, turn + 1)
    return { kind: 'call', call: toCall(command, random), at: time, thread, next }
  },
  update() {
    return this
  },
})

/** Creates a generator once all earlier calls have ended. */
const afterAll = (create: () => Generator<AntithesisCall>): Generator<AntithesisCall> => ({
  step(context) {
    const isIdle = context.free.length === context.threads.length
    return isIdle ? create().step(context) : { kind: 'pending', next: this }
  },
  update() {
    return this
  },
})

/** A `finally_` command may assume that all drivers have completed their work. An `eventually_` command may not. */
const generateChecks = (progress: Progress, random: Random): Generator<AntithesisCall> => {
  const hasDrivers = progress.list('singleton_', 'parallel_', 'serial_').length > 0
  if (hasDrivers && !progress.hasDriven) return done
  const all = [...(progress.hasKilled ? [] : progress.list('finally_')), ...progress.list('eventually_')]
  return phases(...all.map((command) => once(toCall(command, random.fork(`${command.node} ${command.name}`)))))
}

export default defineWorkload({
  summary: 'the drivers and checks of an Antithesis test template, in any language',
  client: 'antithesis',
  safe: ['list', 'finish'],
  promises: { invariants: ['invariants'] },
  options: {},
  plan({ random }) {
    const progress = new Progress()
    const start = once<AntithesisCall>({ f: 'list', value: null })
    const finish = once<AntithesisCall>({ f: 'finish', value: null })
    return {
      generator: phases(start, generateCommands(progress, random)),
      observe: (event) => progress.observe(event),
      final: phases(
        finish,
        afterAll(() => generateChecks(progress, random)),
      ),
      guard: (client) => guardClient(client, progress),
      endsWithFinalCalls: true,
      // schism does not know what the commands send.
      listSentTexts: () => [],
      checkers: { antithesis: templateChecker, stats: createStatsChecker({ needs: [] }) },
    }
  },
})
