/**
 * What the workload of a test knows about its run so far. Unlike the stored history, it has the true values of secrets.
 */

import type { Call, HistoryEvent, Operation } from '../../../checkers/core/history/history.ts'
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import { QUERY_MISTAKE, toActionCall } from '../../../checkers/data-types/invariants/calls.ts'
import { judgeAnswer } from '../../../checkers/data-types/invariants/conditions.ts'
import type { CallChoices, Observation } from '../../../checkers/shared/fault-events.ts'
import { collectErrorMessages } from '../../base/errors.ts'
import { ValueMasker } from '../../base/value-masker.ts'
import type { Client } from '../../plugin/client.ts'
import type { CheckedAnswer, DoubtfulError } from './client.ts'
import { Inputs } from './inputs.ts'
import { canFail, type SilentCall } from './silent-queries.ts'
import type { TestWithActions } from './types.ts'

interface MadeCall {
  readonly call: Call
  readonly invoke: HistoryEvent
  readonly id: number | undefined
}

const listTexts = (value: unknown): readonly string[] =>
  typeof value === 'object' ? Object.values(value ?? {}).flatMap(listTexts) : [String(value)]

/**
 * The query's own error may be its verdict, or may stand for an error of the driver that it has caught. So it is
 * neither.
 */
const judgeError = ({ $thrown: message, origin }: DoubtfulError): unknown => {
  if (origin === '') throw new Error(message)
  return {
    [QUERY_MISTAKE]: `${message}${origin}; with drivers, expected assert, or the driver's error as its cause`,
  }
}

export class CallLog {
  readonly inputs = new Inputs()
  /** The calls of actions that have ended. */
  readonly actions: Operation[] = []
  /** The answers to queries. */
  readonly answers: Operation[] = []
  /** The latest call of each process. */
  readonly latest = new Map<HistoryEvent['process'], MadeCall>()
  /** What the checks have said beside the actions: first by the call, and then by the index of its invocation. */
  private readonly received = new WeakMap<Call, CheckedAnswer['verdicts']>()
  private readonly verdicts = new Map<number, CheckedAnswer['verdicts']>()
  /** For each query: the first and the latest call in which it has returned nothing. */
  private readonly silences = new Map<string, readonly SilentCall[]>()

  /** For each query or action that has answered: one of its requests, as long as all have got 404. */
  private readonly notFound = new Map<string, string | undefined>()
  /** The read-only actions that only assert. */
  private readonly withoutResult = new Set<string>()

  constructor(private readonly test: TestWithActions) {}

  /** Notes that a call begins, and returns its choices. */
  begin(call: Call, invoke: HistoryEvent): CallChoices | undefined {
    const choices = this.inputs.record(call)
    this.latest.set(invoke.process, { call, invoke, id: choices?.id })
    return choices
  }

  /** Notes the end of a call. @param isInHistory false for the calls of a probe, which only later inputs see */
  end(completion: HistoryEvent, isInHistory = true): void {
    if (completion.type === 'invoke') return
    const { call, invoke, id } = this.latest.get(completion.process)!
    const operation = { invoke, completion, outcome: completion.type }
    const isAction = Object.hasOwn(this.test.actions, call.f)
    if (isAction) this.inputs.add(toActionCall(operation), id)
    if (!isInHistory) return
    if (isAction) this.actions.push(operation)
    else if (completion.type === 'ok') this.answers.push(operation)
    const verdicts = this.received.get(call)
    if (verdicts) this.verdicts.set(invoke.index, verdicts)
    this.received.delete(call)
  }

  /** Returns a client that gives only the answer of a `CheckedAnswer`, and judges a `DoubtfulError`. */
  unwrap(client: Client): Client {
    const invoke: Client['invoke'] = async (call, signal) => {
      const answer = await client.invoke(call, signal)
      if (fieldsOf(answer).$thrown !== undefined) return judgeError(answer as DoubtfulError)
      const { $answer, verdicts, silent, notFound, hasNoResult } = fieldsOf(answer) as Partial<CheckedAnswer>
      if (!this.notFound.has(call.f) || !notFound) this.notFound.set(call.f, notFound)
      if ($answer === undefined || verdicts === undefined) return answer
      this.received.set(call, verdicts)
      if (hasNoResult) this.withoutResult.add(call.f)
      if (silent) this.silences.set(call.f, [this.silences.get(call.f)?.[0] ?? silent, silent])
      return $answer
    }
    return { ...client, invoke }
  }

  /** The texts and numbers in the inputs of the actions, without secrets. */
  listSentTexts(): readonly string[] {
    const masker = new ValueMasker()
    return this.actions.flatMap(({ invoke, completion }) => {
      const [input] = masker.mask([invoke.value, completion!.value])
      return listTexts(input)
    })
  }

  /** Returns what the checks and the queries say where they see more than the history shows. */
  async conclude(): Promise<readonly Observation[]> {
    const observations = [...this.describeChecks()]
    for (const [f, request] of this.notFound) if (request) observations.push({ kind: 'not-found', f, request })
    for (const f of this.withoutResult) observations.push({ kind: 'no-result', f })
    for (const [invariant, calls] of this.silences)
      if (!(await canFail(this.test.invariants![invariant]!.query!, calls)))
        observations.push({ kind: 'checked', invariant, right: [], wrong: [], cannotFail: true })
    return observations
  }

  private describeChecks(): readonly Observation[] {
    const actions = this.actions.toSorted((a, b) => a.invoke.index - b.invoke.index)
    const all = [...actions, ...this.answers]
    const values = all.map(({ invoke, completion }) => [invoke.value, completion!.value])
    const masked = new ValueMasker().mask(values)
    const hasSecrets = masked !== values
    const withSecrets = new Set(all.filter((_, at) => masked[at] !== values[at]).map(({ invoke }) => invoke.f))
    return Object.entries(this.test.invariants ?? {}).flatMap(([name, invariant]) => {
      const { condition, computeUnmasked, actions: sources } = invariant
      const checked = { kind: 'checked', invariant: name, right: [], wrong: [] } as const
      // A key function may add a secret to an input that has none.
      if (computeUnmasked && [...sources, name].some((f) => withSecrets.has(f))) {
        const calls = actions.filter(({ invoke }) => sources.includes(invoke.f))
        const computed: Observation[] = []
        // The checker meets the same error again, and reports it.
        collectErrorMessages(() => computed.push({ ...checked, ...computeUnmasked(calls, name) }))
        return computed
      }
      if (condition === undefined) return []
      const [source = name] = sources
      const answers = all.filter(({ invoke, outcome }) => invoke.f === source && outcome === 'ok')
      const list = (holds: boolean) =>
        [...this.verdicts].flatMap(([index, verdicts]) => (verdicts[name] === holds ? [index] : []))
      const unmasked: (readonly [number, string | null])[] = []
      for (const answer of hasSecrets ? answers : [])
        collectErrorMessages(() =>
          unmasked.push([answer.invoke.index, judgeAnswer(condition, answer, actions) ?? null]),
        )
      const beside = { right: list(true), wrong: list(false) }
      return [{ ...checked, ...beside, ...(hasSecrets && { unmasked }) }]
    })
  }
}
