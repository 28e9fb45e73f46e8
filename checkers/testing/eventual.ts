/**
 * A brute-force test oracle for eventual consistency, which tries every order of the updates, and a generator of small
 * random histories on which to compare it with the checker.
 */
import * as fc from 'fast-check'
import { type EventInput, History, type Operation } from '../core/history/history.ts'
import type { UpdateOrder } from '../weak-consistency/eventual/cells.ts'
import { interleave } from './interleavings.ts'

/**
 * Lists every anomaly with its element or key, such as `lost 3` or `divergence x`. Adds `unknown` for undecidable
 * cases.
 */
export const findEventualAnomalies = (history: History, order: UpdateOrder = 'realtime'): readonly string[] => {
  const operations = [...history.operations()]
  const isSet =
    operations.some(({ invoke: { f } }) => f === 'add' || f === 'remove') ||
    (operations.every(({ invoke: { f } }) => f === 'read') &&
      operations.some(({ outcome, completion }) => outcome === 'ok' && Array.isArray(completion!.value)))
  const events = [...history]
  const rest = events.findLast(
    ({ process, f, type }) => process === 'nemesis' || (f !== 'read' && (type === 'invoke' || type === 'ok')),
  )
  const keys = new Set(operations.map(({ invoke }) => invoke.key))
  return [...keys]
    .flatMap((key) => {
      const own = operations.filter(({ invoke }) => invoke.key === key)
      const nodes = new Set(operations.map(({ invoke }) => invoke.node).toSorted())
      return findKeyAnomalies({ own, rest: rest?.index ?? -1, isSet, nodes, order })
    })
    .toSorted()
}

interface KeyHistory {
  readonly own: readonly Operation[]
  readonly rest: number
  readonly isSet: boolean
  readonly nodes: ReadonlySet<string | undefined>
  readonly order: UpdateOrder
}

type State = string | number | null

const findKeyAnomalies = ({ own, rest, isSet, nodes, order }: KeyHistory): string[] => {
  const reads = own.filter(({ invoke, outcome }) => invoke.f === 'read' && outcome === 'ok')
  const updates = own.filter(({ invoke, outcome }) => invoke.f !== 'read' && outcome !== 'fail')
  const found = new Set<string>()
  const cells: readonly unknown[] = isSet
    ? [...new Set(own.flatMap(({ invoke, completion }) => elements(invoke.value, completion?.value)))]
    : [own[0]!.invoke.key ?? 'the register']
  if (updates.length > 0)
    for (const node of nodes)
      if (!reads.some(({ invoke }) => invoke.index > rest && invoke.node === node)) found.add('unknown')
  for (const cell of cells) {
    const shown = (read: Operation): State =>
      isSet ? Number((read.completion!.value as unknown[]).includes(cell)) : readResult(read)
    const touching = isSet ? updates.filter(({ invoke }) => invoke.value === cell) : updates
    const stateAfter = (update: Operation): State => (isSet ? Number(update.invoke.f === 'add') : writtenValue(update))
    const initial = isSet ? 0 : null
    for (const read of reads) {
      const state = shown(read)
      const explained = touching.some(
        (update) => stateAfter(update) === state && update.invoke.index < read.completion!.index,
      )
      if (state !== initial && !explained) found.add(`phantom ${cell}`)
      const twice = isSet && (read.completion!.value as unknown[]).filter((e) => e === cell)
      if (twice && twice.length > 1) found.add(`duplicated ${cell}`)
    }
    const last = [...nodes].flatMap((node) => {
      const here = reads.filter(({ invoke }) => invoke.node === node)
      const ends = here.filter(({ completion }) => !here.some(({ invoke }) => invoke.index > completion!.index))
      return ends.some(({ invoke }) => invoke.index > rest) ? [new Set(ends.map(shown))] : []
    })
    if (last.length === 0) continue
    const finalStates = listFinalStates(touching, stateAfter, initial, order)
    const isLate = (state: State): boolean => {
      const causes = touching.filter((update) => stateAfter(update) === state)
      const early = reads.some((read) => shown(read) === state && read.completion!.index < rest)
      const settled = isSet ? state === 1 && touching.every(({ invoke }) => invoke.f === 'add') : causes.length === 1
      return causes.some(({ outcome }) => outcome === 'info') && !(early && settled)
    }
    const states = new Set(last.filter(({ size }) => size === 1).flatMap((some) => [...some]))
    const fits = (one: State, other: State): boolean =>
      finalStates.has(one) && finalStates.has(other) && (isLate(one) || isLate(other))
    const all = [...states]
    const impossible = all.find((state) => !finalStates.has(state))
    if (all.some((one) => all.some((other) => one !== other && !fits(one, other)))) found.add(`divergence ${cell}`)
    else if (impossible !== undefined) {
      const ever = impossible === initial || touching.some((update) => stateAfter(update) === impossible)
      if (ever) found.add(`${isSet && impossible === 1 ? 'resurrected' : 'lost'} ${cell}`)
    } else if (all.length > 1 || last.some(({ size }) => size > 1)) found.add('unknown')
  }
  return [...found]
}

const elements = (invoked: unknown, completed: unknown): readonly unknown[] =>
  [invoked, completed].flatMap((value) =>
    value === null || value === undefined ? [] : Array.isArray(value) ? value : [value],
  )

const readResult = ({ completion }: Operation): State => completion!.value as State
const writtenValue = ({ invoke: { f, value } }: Operation): State =>
  (f === 'cas' ? (value as State[])[1] : value) as State

/**
 * Computes the possible final states. It applies all acknowledged updates and any subset of the indeterminate updates,
 * in every allowed order.
 */
const listFinalStates = (
  updates: readonly Operation[],
  stateAfter: (update: Operation) => State,
  initial: State,
  order: UpdateOrder,
): ReadonlySet<State> => {
  const finalStates = new Set<State>()
  const search = (state: State, left: readonly Operation[]): void => {
    if (left.every(({ outcome }) => outcome === 'info')) finalStates.add(state)
    for (const next of left) {
      const rest = left.filter((other) => other !== next)
      const waits = rest.some(({ outcome, completion }) => outcome === 'ok' && completion!.index < next.invoke.index)
      if (order === 'any' || !waits) search(stateAfter(next), rest)
    }
  }
  search(initial, updates)
  return finalStates
}

const heal: EventInput = {
  process: 'nemesis',
  type: 'info',
  f: 'observe',
  value: { kind: 'recovered', afterMs: 1 },
}

/**
 * Random histories of three nodes without replica lag. Some operations are indeterminate, some results are corrupted,
 * and up to five final reads follow.
 */
export const replicaHistories = (kind: 'set' | 'register'): fc.Arbitrary<History> =>
  fc
    .record({
      steps: fc.array(
        fc.record({
          thread: fc.nat(3),
          pick: fc.nat(9),
          value: fc.nat(2),
          fate: fc.nat(9),
          early: fc.boolean(),
        }),
        { minLength: 1, maxLength: 12 },
      ),
      finals: fc.array(fc.record({ node: fc.nat(2), wrong: fc.nat(7), overlap: fc.boolean() }), {
        maxLength: 5,
      }),
      healed: fc.boolean(),
    })
    .map(({ steps, finals, healed }) => {
      const isSet = kind === 'set'
      let state: readonly number[] = []
      const answer = (): unknown => (isSet ? state : (state[0] ?? null))
      const events = interleave(steps, {
        threads: 4,
        invoke: ({ thread, pick, value }) => {
          const f = pick < 2 ? 'read' : pick < 7 ? (isSet ? 'add' : 'write') : isSet ? 'remove' : 'cas'
          return {
            node: `n${thread % 3}`,
            f,
            value: f === 'read' ? null : f === 'cas' ? [9, value] : value,
          }
        },
        perform: ({ f, value }) => {
          if (f === 'write') state = [value as number]
          if (f === 'cas') state = [(value as number[])[1]!]
          if (f === 'add') state = [...new Set([...state, value as number])]
          if (f === 'remove') state = state.filter((element) => element !== value)
        },
        complete: ({ fate, value }, { call, early, effect }) => {
          const type = fate < 2 ? 'info' : fate < 3 && !early ? 'fail' : 'ok'
          if (type !== 'fail' && fate !== 0) effect()
          if (call.f !== 'read') return { type, value: call.value }
          return { type, value: fate === 9 ? (isSet ? [value, value] : value) : answer() }
        },
      })
      if (healed) events.push(heal)
      finals.forEach(({ node, wrong, overlap }, number) => {
        const at = { process: 100 + number, node: `n${node}`, f: 'read' }
        const shown = wrong > 2 ? answer() : isSet ? toggled(state, wrong) : wrong
        const before = events.at(-1)
        const isLate = overlap && before?.type === 'ok' && (before.process as number) >= 100
        events.splice(isLate ? -1 : events.length, 0, { ...at, type: 'invoke', value: null })
        events.push({ ...at, type: 'ok', value: shown })
      })
      return History.from(events)
    })

const toggled = (state: readonly number[], element: number): readonly number[] =>
  state.includes(element) ? state.filter((other) => other !== element) : [...state, element]
