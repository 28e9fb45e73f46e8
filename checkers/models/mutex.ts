/**
 * A mutex as in Knossos: `acquire` succeeds when it is free, and any process may `release` it when it is held. Use the
 * `lock` model to track the holder.
 */
import { type Model, type ModelSettings, UnsupportedOperationError } from '../core/model.ts'

export type MutexOp = 'acquire' | 'release'

export const configure = (settings: ModelSettings = {}): Model<boolean, MutexOp> => ({
  name: 'mutex',
  summary: 'a mutex: acquire when free, release when held, by any client; each key is checked separately',
  configure,
  init: readHeld(settings.initial ?? false),
  operation: ({ f, outcome, result }) => {
    // A result of false means that the request was refused.
    const isRefused = outcome === 'fail' || (outcome === 'ok' && result === false)
    if (f === 'acquire' || f === 'release') return isRefused ? undefined : f
    throw new UnsupportedOperationError(`f ${JSON.stringify(f)}: expected acquire or release`)
  },
  step: (held, op) => (held === (op === 'acquire') ? undefined : !held),
  pure: () => false,
  stateKey: (held) => held,
  opKey: (op) => op,
  partition: (_op, key) => key,
  explains: (cause, effect) => cause !== effect,
  describe: (op) => `${op}d`,
})

const readHeld = (initial: unknown): boolean => {
  if (typeof initial === 'boolean') return initial
  throw new UnsupportedOperationError(`initial state ${JSON.stringify(initial)}: expected true where it is held`)
}

export default configure()
