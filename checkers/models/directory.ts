/** The names in a file system. Create and rename are atomic, and replace a file that has the name already. */
import type { Key } from '../core/history/history.ts'
import { type Model, NotInModel, type Recorded } from '../core/model.ts'

/** Path → the number of the file. */
type Names = Readonly<Record<string, number>>

export type DirectoryCall =
  | {
      readonly f: 'create'
      readonly key?: Key
      readonly value: readonly [path: string, file: number]
    }
  /** Fails without an error if there is no such file. */
  | {
      readonly f: 'rename'
      readonly key?: Key
      readonly value: readonly [from: string, to: string]
    }
  /** Invoked with null; completes with all names. */
  | { readonly f: 'list'; readonly key?: Key; readonly value: Names | null }

type DirectoryOp =
  | { readonly f: 'create'; readonly path: string; readonly file: number }
  | { readonly f: 'rename'; readonly path: string; readonly to: string }
  | { readonly f: 'miss'; readonly path: string }
  | { readonly f: 'list'; readonly names: string }

const formatNames = (names: Names): string => JSON.stringify(names, Object.keys(names).sort())

const readOperation = ({ f, outcome, value, result, error }: Recorded): DirectoryOp | undefined => {
  if (f === 'list')
    return outcome === 'ok' ? { f, names: formatNames((result ?? {}) as Names) } : undefined
  if (f !== 'create' && f !== 'rename')
    throw new NotInModel(`f ${JSON.stringify(f)}: expected create, rename or list`)
  if (!Array.isArray(value) || value.length !== 2)
    throw new NotInModel(
      `value ${JSON.stringify(value)}: expected [path, ${f === 'create' ? 'file' : 'new path'}]`,
    )
  const [path, other] = value
  if (outcome === 'fail') return f === 'rename' && !error ? { f: 'miss', path } : undefined
  return f === 'create' ? { f, path, file: other } : { f, path, to: other }
}

export default {
  name: 'directory',
  summary:
    'the names in a file system, with create, rename and list; each key is checked separately',
  init: {},
  operation: readOperation,
  step: (names, op) => {
    if (op.f === 'list') return formatNames(names) === op.names ? names : undefined
    if (op.f === 'create') return { ...names, [op.path]: op.file }
    if (!Object.hasOwn(names, op.path)) return op.f === 'miss' ? names : undefined
    const { [op.path]: file, ...rest } = names
    return op.f === 'rename' ? { ...rest, [op.to]: file! } : undefined
  },
  pure: ({ f }) => f === 'list' || f === 'miss',
  stateKey: formatNames,
  opKey: (op) => JSON.stringify(op),
  partition: (_, key) => key,
  describe: (op) => {
    if (op.f === 'list') return `listed ${op.names}`
    if (op.f === 'miss') return `found no ${op.path} to rename`
    return op.f === 'create'
      ? `created ${op.path} as file ${op.file}`
      : `renamed ${op.path} to ${op.to}`
  },
} satisfies Model<Names, DirectoryOp>
