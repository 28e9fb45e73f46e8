/**
 * Pauses threads of native code between two instructions, as a scheduler may do at any time. On virtual time, threads
 * otherwise change only at system calls, so a data race would never show.
 */
import { z } from 'zod'
import { type CodePlace, type Evidence, type FaultOutcome, type PauseState, targets } from '../../harness/index.ts'
import { defineNodeFault } from '../shared/nodes.ts'

/** `FILE:LINE FUNCTION+OFFSET/STEPS`, in which each part may be missing. */
const PLACE = /^(?:(\S+:\d+)(?: |$))?(.*?)(?:\+(\d{1,9})(?:\/(\d{1,3}))?)?$/s

const schema = z.strictObject({
  targets,
  /** The length of the longest pause, ms. */
  ms: z.number().min(0.1).max(10_000),
  /** Where threads may pause, as in `cache.go:31`, `main.put` or `cache.go:31 main.put+26`. Absent: anywhere. */
  places: z.array(z.string().min(1)).min(1).readonly().exactOptional(),
})
type Plan = z.infer<typeof schema>

/** The details of the evidence after healing. They are in the history, so a pause is a short list. */
type PauseLog = {
  readonly places: readonly string[]
  readonly pauses: readonly (readonly [atMs: number, ms: number, node: string, thread: number, place: number])[]
}

const parsePlace = (text: string): CodePlace => {
  const [, source, name, offset, steps] = PLACE.exec(text)!
  return {
    ...(source && { source }),
    ...(name && { function: name }),
    ...(offset && { offset: Number(offset) }),
    ...(steps && { steps: Number(steps) }),
  }
}

const formatPlace = ({ source, function: name, offset, steps }: CodePlace): string =>
  `${source ? `${source} ` : ''}${name}+${offset}${steps ? `/${steps}` : ''}`

const describePlace = ({ source, function: name, steps }: CodePlace): string => {
  const where = name && source ? `${name} (${source})` : (name ?? source)
  return steps ? `${steps} instructions into a call from ${where}` : `in ${where}`
}

const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? '' : 's'}`

const describeBreakpoints = (states: readonly PauseState[], { places }: Pick<Plan, 'places'>): Evidence => {
  const total = states.reduce((sum, { breakpoints }) => sum + breakpoints, 0)
  if (total === 0) {
    const what = places ? 'has any of the places in' : 'runs'
    return { held: false, summary: `no target ${what} native code with several threads` }
  }
  const only = places?.length === 1 ? `; threads pause ${describePlace(parsePlace(places[0]!))}` : ''
  return { held: true, summary: `${count(total, 'breakpoint')} set${only}` }
}

const describePauses = (states: readonly PauseState[], nodes: readonly string[]): Evidence => {
  const all = states.flatMap(({ pauses }, nth) => pauses.map((one) => ({ ...one, node: nodes[nth]! })))
  const places = [...new Set(all.map(({ place }) => formatPlace(place)))]
  const details: PauseLog = {
    places,
    pauses: all.map(({ atMs, ms, node, thread, place }) => [
      Math.round(atMs),
      ms,
      node,
      thread,
      places.indexOf(formatPlace(place)),
    ]),
  }
  const total = states.reduce((sum, state) => sum + state.count, 0)
  const last = all.toSorted((a, b) => a.atMs - b.atMs).at(-1)
  const example =
    last && `; last, thread ${last.thread} of ${last.node} paused for ${last.ms} ms ${describePlace(last.place)}`
  return {
    held: states.every(({ breakpoints }) => breakpoints === 0),
    summary: `${count(total, 'pause')} at ${count(places.length, 'place')}${example ?? ''}`,
    details,
  }
}

/**
 * Returns the places that have paused. Those come first whose pauses were closest to the calls that prove the
 * violation.
 */
const rankPlaces = ({ healEvidence, suspectTimesS }: FaultOutcome): readonly string[] => {
  const { places = [], pauses = [] } = (healEvidence.details ?? {}) as Partial<PauseLog>
  // Without such calls, a node has crashed, and that has ended its pauses.
  const lastOfNodes = [...new Map(pauses.map(([atMs, , node]) => [node, atMs])).values()]
  const times = suspectTimesS.length > 0 ? suspectTimesS.map((at) => 1000 * at) : lastOfNodes
  const scores = places.map((place) => ({ place, score: 0 }))
  for (const [atMs, ms, , , place] of pauses)
    for (const time of times) scores[place]!.score += 1 / (1 + Math.max(0, atMs - time, time - atMs - ms))
  return scores.sort((a, b) => b.score - a.score).map(({ place }) => place)
}

/** The numbers of instructions into a call at which a pause is tried alone. */
const OTHER_DEPTHS = [64, 32, 96]

/**
 * A pause may show a race only with the help of a second one, for example if it holds a lock or comes a little too
 * early. A pause nearby often shows the race alone: at another depth of the call, or elsewhere in the function.
 */
const listNeighbours = (text: string): readonly string[] => {
  const place = parsePlace(text)
  return place.steps ? OTHER_DEPTHS.map((steps) => formatPlace({ ...place, steps })) : [place.function!]
}

/** Fewer places pause more often each. So the violation gets likelier, as long as the guilty place is among them. */
const narrow = (plan: Plan, outcome: FaultOutcome): readonly Plan[] => {
  const ranked = rankPlaces(outcome)
  const alone = (places: readonly string[]): readonly Plan[] => places.map((place) => ({ ...plan, places: [place] }))
  // A line or a whole function stands for several places.
  if (plan.places?.length === 1) return parsePlace(plan.places[0]!).offset === undefined ? alone(ranked) : []
  const half = Math.ceil(ranked.length / 2)
  const firsts = [1, 4, 16, 64].filter((size) => size < half).map((size) => ranked.slice(0, size))
  const parts = [...firsts, ranked.slice(0, half), ranked.slice(half)]
    .filter(({ length }) => length > 0 && length < (plan.places?.length ?? Infinity))
    .map((places) => ({ ...plan, places }))
  const neighbours = ranked.length <= 4 ? ranked.flatMap(listNeighbours) : []
  return [...alone(ranked.length <= 8 ? ranked : []), ...parts, ...alone(neighbours)]
}

export default defineNodeFault({
  summary: 'pauses threads of Go, C or Rust between two instructions; only on virtual time',
  schema,
  needs: ['preemption'],
  acts: 'node',
  // It suits only some nodes, so a hunt gives it runs of its own (`search/hunt/races.ts`).
  isOnlyIfNamed: true,
  evidence: 'the number of breakpoints; after healing, the thread, the function and the line of each pause',
  plan: (_, random) => ({ targets: 'all', ms: random.pick([20, 100, 100, 300]) }),
  narrow,
  async inject(cluster, nodes, { ms, places }) {
    await cluster.preemption.start(nodes, { ms, ...(places && { places: places.map(parsePlace) }) })
    return { targets: nodes, ms, ...(places && { places }) }
  },
  observe: async ({ preemption }, { targets: nodes, done }) =>
    describeBreakpoints(await Promise.all(nodes.map(preemption.read)), done),
  async remark({ preemption }, { targets: nodes }) {
    const states = await Promise.all(nodes.map(preemption.read))
    return states.some((state) => state.count > 0) ? undefined : 'no thread reached a breakpoint'
  },
  firesLater: true,
  heal: (cluster) => cluster.preemption.stop(),
  healed: async ({ preemption }, { targets: nodes }) =>
    describePauses(await Promise.all(nodes.map(preemption.read)), nodes),
})
