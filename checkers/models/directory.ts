/**
 * A file system directory. Create and rename are atomic, and replace any existing file with that name. A delete may
 * succeed even if the file does not exist.
 */
import type { Key } from '../core/history/history.ts'
import { type Model, type RecordedOperation, UnsupportedOperationError } from '../core/model.ts'
import { requireAcknowledgement } from '../core/results.ts'

/** Maps each path to its file number. */
type Names = Readonly<Record<string, number>>

export type DirectoryCall =
  | {
      readonly f: 'create'
      readonly key?: Key
      readonly value: readonly [path: string, file: number]
    }
  /** A rename fails without an error if the source file does not exist. */
  | {
      readonly f: 'rename'
      readonly key?: Key
      readonly value: readonly [from: string, to: string]
    }
  /** A list is invoked with null and completes with the contents of the directory. */
  | { readonly f: 'list'; readonly key?: Key; readonly value: Names | null }

type DirectoryOp =
  | { readonly f: 'create'; readonly path: string; readonly file: number }
  | { readonly f: 'rename'; readonly path: string; readonly to: string }
  | { readonly f: 'delete'; readonly path: string }
  | { readonly f: 'miss'; readonly path: string }
  | { readonly f: 'list'; readonly names: string }

const formatNames = (names: Names): string => JSON.stringify(names, Object.keys(names).sort())

const readOperation = (recorded: RecordedOperation): DirectoryOp | undefined => {
  const { f, outcome, value, result, error } = recorded
  if (f === 'list') return outcome === 'ok' ? { f, names: formatNames((result ?? {}) as Names) } : undefined
  if (f !== 'create' && f !== 'rename' && f !== 'delete')
    throw new UnsupportedOperationError(`f ${JSON.stringify(f)}: expected create, rename, delete or list`)
  requireAcknowledgement(recorded)
  if (f === 'delete') {
    if (typeof value !== 'string')
      throw new UnsupportedOperationError(`value ${JSON.stringify(value)}: expected a path`)
    if (outcome !== 'fail') return { f, path: value }
    return error ? undefined : { f: 'miss', path: value }
  }
  if (!Array.isArray(value) || value.length !== 2)
    throw new UnsupportedOperationError(
      `value ${JSON.stringify(value)}: expected [path, ${f === 'create' ? 'file' : 'new path'}]`,
    )
  const [path, other] = value
  if (outcome === 'fail') return f === 'rename' && !error ? { f: 'miss', path } : undefined
  return f === 'create' ? { f, path, file: other } : { f, path, to: other }
}

export default {
  name: 'directory',
  summary: 'the names in a file system, with create, rename, delete and list; each key is checked separately',
  init: {},
  operation: readOperation,
  step: (names, op) => {
    if (op.f === 'list') return formatNames(names) === op.names ? names : undefined
    if (op.f === 'create') return { ...names, [op.path]: op.file }
    const { [op.path]: file, ...rest } = names
    if (op.f === 'delete') return rest
    if (!Object.hasOwn(names, op.path)) return op.f === 'miss' ? names : undefined
    return op.f === 'rename' ? { ...rest, [op.to]: file! } : undefined
  },
  pure: ({ f }) => f === 'list' || f === 'miss',
  stateKey: formatNames,
  opKey: (op) => JSON.stringify(op),
  partition: (_, key) => key,
  describe: (op) => {
    if (op.f === 'list') return `listed ${op.names}`
    if (op.f === 'miss') return `found no ${op.path}`
    if (op.f === 'delete') return `deleted ${op.path}`
    return op.f === 'create' ? `created ${op.path} as file ${op.file}` : `renamed ${op.path} to ${op.to}`
  },
} satisfies Model<Names, DirectoryOp>
