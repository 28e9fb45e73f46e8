/** A workload with its own data type, generator, model and checker: registers that count their writes. */
import {
  defineChecker,
  defineWorkload,
  iterate,
  limit,
  loadCheckers,
  once,
  perKey,
  phases,
  repeat,
  reserve,
} from 'schism'
import { defineModel } from 'schism/check'

/** Both calls complete with the version and the value. */
export interface VersionedCall {
  readonly f: 'read' | 'write'
  readonly key?: number | string
  readonly value: readonly [version: number | null, value: number | null]
}

declare module 'schism' {
  interface DataTypes {
    versioned: VersionedCall
  }
}

const model = defineModel({
  init: [0, null] as readonly [number, number | null],
  step(state, call) {
    if (call.f === 'read') return { state, result: state }
    const next = [state[0] + 1, (call.value as VersionedCall['value'])[1]] as const
    return { state: next, result: next }
  },
  readOnly: ['read'],
  partition: (call) => call.key,
})
const checkers = await loadCheckers({ model })

const read: VersionedCall = { f: 'read', value: [null, null] }
const writes = iterate<number, VersionedCall>(1, (n) => [{ f: 'write', value: [null, n] }, n + 1])

export default defineWorkload({
  summary: 'independent registers with versions',
  client: 'versioned',
  safe: ['read'],
  options: {},
  plan: () => ({
    // Five threads share a key. One reads it first; then two only read, and the others write.
    generator: perKey<VersionedCall>(5, () =>
      phases(once(read), limit(60, reserve([[2, repeat(read)]], writes))),
    ),
    checkers,
  }),
})

export const uniqueVersions = defineChecker({
  summary: 'no two writes of a key get the same version',
  dataType: 'versioned',
  check(history) {
    const seen = new Map<string, number>()
    for (const { invoke, completion, outcome } of history.operations()) {
      if (outcome !== 'ok' || invoke.f !== 'write') continue
      const version = `version ${(completion!.value as VersionedCall['value'])[0]} of key ${invoke.key}`
      const first = seen.get(version)
      if (first !== undefined)
        return {
          valid: false,
          anomalies: [
            {
              type: 'same-version',
              summary: `two writes got ${version}`,
              ops: [first, invoke.index],
            },
          ],
        }
      seen.set(version, invoke.index)
    }
    return seen.size > 1 ? { valid: true } : { valid: 'unknown', reason: 'fewer than two writes' }
  },
})
