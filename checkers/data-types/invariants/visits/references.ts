/** Compares a run with references: the same calls, one at a time and without faults. */
import { toFieldPath, type WrongField } from '../../../core/cause.ts'
import type { Operation } from '../../../core/history/history.ts'
import { isRecord } from '../../../core/js-values.ts'
import { type Comparison, compare, compareIds, type Difference, TOO_MANY_PAIRINGS } from './differences.ts'
import { type Answer, NO_ANSWER, readAnswer, type View } from './orders.ts'
import { NoiseLearner } from './patterns.ts'
import type { ReferenceRequest } from './variants.ts'

/** What a reference has seen, or why it has not reached its end. */
export type ReferenceResult = View | string

/** Yields each reference that it needs. The executor runs them, and a later check finds them in the history. */
export type WithReferences<T> = Generator<ReferenceRequest, T, ReferenceResult>

/** The result of a reference that nobody has executed. */
export const NOT_RUN = 'it was not run'

export class MissingReference extends Error {}

/** @throws MissingReference */
export function* fetchReference(request: ReferenceRequest): WithReferences<View> {
  const view = yield request
  if (typeof view === 'string') throw new MissingReference(view)
  return view
}

export interface Fit {
  readonly order: readonly Operation[]
  readonly reference: View
  /** The differences in the answers of the steps, and those in the reads and the IDs. */
  readonly answers: readonly string[]
  readonly reads: readonly string[]
  /** Those of the reads as data; if the reads agree, those of the answers. */
  readonly differences: readonly Difference[]
  readonly hasOnlyOtherIds: boolean
  readonly noise: NoiseLearner
}

/** Removes each field whose path ends with one of the names, such as `views` or `teams.owner.seen`. */
export const removeIgnored = (value: unknown, path: string, ignore: readonly string[]): unknown => {
  if (ignore.some((name) => `.${path}`.endsWith(`.${name}`))) return undefined
  if (Array.isArray(value)) return value.map((item) => removeIgnored(item, path, ignore))
  if (!isRecord(value)) return value
  const entries = Object.entries(value).map(([name, part]) => [name, removeIgnored(part, `${path}.${name}`, ignore)])
  return Object.fromEntries(entries.filter(([, part]) => part !== undefined))
}

/** The path of a difference in which IDs are equal, or are not, across several fields. */
const IDS = '(IDs)'

export const formatStatus = ({ status = 'an answer' }: Answer): string => `${status}`

/**
 * Compares the calls of `order` and the final reads with the views of their references.
 * @param order only the answers of these calls count. The views may have more
 */
export const fitViews = (
  order: readonly Operation[],
  seen: View['reads'],
  views: readonly View[],
  ignore: readonly string[],
  noise = new NoiseLearner(),
): Fit => {
  const reference = views[0]!
  const comparisons: Comparison[] = []
  const compareAnswer = (path: string, answer: Answer, all: readonly Answer[]): readonly Difference[] => {
    const expected = noise.agree(all.map(formatStatus), `the status of ${path}`) ? all : [all[0]!, all[0]!]
    const [ours, theirs] = [answer, all[0]!].map(formatStatus)
    if (ours !== theirs) return [{ path, describe: () => `${path} gets ${ours} instead of ${theirs}` }]
    const [value, ...bodies] = [answer, ...expected].map(({ body }) =>
      removeIgnored(body, path.replace(/.*:/, ''), ignore),
    )
    comparisons.push({ pattern: noise.learn(bodies, path), value, path })
    return compare(comparisons.at(-1)!)
  }
  const answers = order.flatMap((call, nth): readonly Difference[] => {
    const [{ f }, expected] = [call.invoke, views.map((view) => view.answers[nth]!)]
    if (call.outcome === 'ok') return compareAnswer(f, readAnswer(call), expected)
    const hasEffect = call.outcome === 'fail' && expected.every(({ isOk }) => isOk)
    return hasEffect ? [{ path: f, amount: 'too-much', describe: () => `${f} is refused, but has its effect` }] : []
  })
  const reads = Object.keys(reference.reads).flatMap((name) => {
    const [own, ...expected] = [seen, ...views.map((view) => view.reads)].map(
      (all) => all[name] ?? { status: NO_ANSWER },
    )
    return compareAnswer(name, own!, expected)
  })
  const conflict = answers.length + reads.length === 0 ? compareIds(comparisons) : undefined
  if (conflict === TOO_MANY_PAIRINGS) noise.disagreements.push(conflict)
  const state: readonly Difference[] = conflict ? [{ path: IDS, describe: () => conflict }] : reads
  const describe = (all: readonly Difference[]) => all.map((one) => one.describe())
  const differences = state.length > 0 ? state : answers
  const hasOnlyOtherIds = [...answers, ...state].every(({ isOtherId }) => isOtherId)
  return { order, reference, answers: describe(answers), reads: describe(state), differences, hasOnlyOtherIds, noise }
}

export const countDifferences = ({ answers, reads }: Fit): number => answers.length + reads.length

/** Lists each wrong field once, wherever it stands in a list. */
export const listWrongFields = ({ differences }: Fit): readonly WrongField[] => {
  const fields = differences.map(({ path, amount }) => ({ path: toFieldPath(path), ...(amount && { amount }) }))
  return [...new Map(fields.map((field) => [JSON.stringify(field), field])).values()]
}
