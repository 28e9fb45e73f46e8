/** A key-value store of strings with get, put, append and delete. A missing key reads as the empty string or null. */
import {
  type Model,
  type ModelSettings,
  type RecordedOperation,
  show,
  UnsupportedOperationError,
} from '../core/model.ts'
import { describeDeleteArgument, requireAcknowledgement } from '../core/results.ts'

export interface KvOp {
  readonly f: 'get' | 'put' | 'append'
  readonly text: string
}

export const configure = (settings: ModelSettings = {}): Model<string, KvOp> => ({
  name: 'kv',
  summary: 'strings by key with get, put, append and delete; each key is checked separately',
  init: readText(settings.initial),
  configure,
  operation: readOperation,
  step: (state, op) => {
    if (op.f === 'get') return state === op.text ? state : undefined
    return op.f === 'put' ? op.text : state + op.text
  },
  pure: (op) => op.f === 'get' || (op.f === 'append' && op.text === ''),
  stateKey: (state) => state,
  opKey: (op) => op.f[0] + op.text,
  partition: (_op, key) => key,
  // A get depends on a put if its result starts with the put's text, and on an append if its result contains the
  // appended text.
  explains: (cause, effect) => {
    if (effect.f !== 'get' || cause.f === 'get') return false
    return cause.f === 'put' ? effect.text.startsWith(cause.text) : effect.text.includes(cause.text)
  },
  growing: {
    overwrites: (op) => op.f === 'put',
    leadsTo: (state, read) => read.f !== 'get' || read.text.startsWith(state),
  },
  describe: (op) => {
    const value = show(op.text)
    if (op.f === 'get') return `read ${value}`
    if (op.f === 'append') return `appended ${value}`
    return op.text === '' ? 'cleared it' : `put ${value}`
  },
})

const readOperation = (recorded: RecordedOperation): KvOp | undefined => {
  const { f, outcome } = recorded
  if (f === 'get') return outcome === 'ok' ? { f, text: readText(recorded.result) } : undefined
  if (f !== 'put' && f !== 'append' && f !== 'delete')
    throw new UnsupportedOperationError(`f ${JSON.stringify(f)}: expected get, put, append or delete`)
  if (f === 'delete' && (recorded.value ?? '') !== '')
    throw new UnsupportedOperationError(describeDeleteArgument(recorded.value))
  requireAcknowledgement(recorded)
  if (outcome === 'fail') return undefined
  return { f: f === 'append' ? f : 'put', text: readText(recorded.value) }
}

const readText = (value: unknown): string => {
  if (value === undefined || value === null) return ''
  if (typeof value === 'string') return value
  throw new UnsupportedOperationError(`value ${JSON.stringify(value)}: expected a string or null`)
}

export default configure()
