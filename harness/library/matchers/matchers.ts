/** The matchers that vitest and Jest share. */
import type { ModelCall } from '../../judge/own-model.ts'
import { assertLinearizable, assertValid, ConsistencyError } from '../check/check.ts'
import type { CheckOptions } from '../check/prepare.ts'
import type { Recording } from '../check/read-history.ts'

/** Matchers for histories. They are asynchronous, so `await` them. An unknown outcome fails even with `.not`. */
export interface HistoryMatchers {
  /** `await expect(history).toBeLinearizable(model)`, as `assertLinearizable`. */
  toBeLinearizable<State, Call extends ModelCall>(
    model: CheckOptions<State, Call>['model'],
    options?: Omit<CheckOptions, 'model' | 'consistency'>,
  ): Promise<void>
  /**
   * `await expect(history).toBeConsistent({ model: 'list-append', consistency: 'serializable' })`, as `assertValid`.
   */
  toBeConsistent<State, Call extends ModelCall>(options: CheckOptions<State, Call>): Promise<void>
}

interface Context {
  readonly isNot?: boolean
}

const match = async (assertion: Promise<void>) => {
  try {
    await assertion
    return { pass: true, message: () => 'expected a violation, but the history is valid' }
  } catch (error) {
    if (!(error instanceof ConsistencyError) || error.result.outcome === 'unknown') throw error
    return { pass: false, message: () => error.message }
  }
}

/** Turns the report off under `.not`, because the test then expects a violation. */
const storeFor = ({ isNot }: Context) => (isNot ? ({ store: false } as const) : {})

export const matchers = {
  toBeLinearizable(
    this: Context,
    history: Recording,
    model: CheckOptions['model'],
    options?: Omit<CheckOptions, 'model' | 'consistency'>,
  ) {
    return match(assertLinearizable(history, model, { ...options, ...storeFor(this) }))
  },
  toBeConsistent(this: Context, history: Recording, options: CheckOptions) {
    return match(assertValid(history, { ...options, ...storeFor(this) }))
  },
}
