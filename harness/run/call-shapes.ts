/**
 * The calls that a plan may list, for each data type (`plugin/data-types.ts`). Any other call could crash a client or a
 * node or store garbage, and the system would be blamed for a mistake in the plan.
 */
import { z } from 'zod'
import type { Call } from '../../checkers/core/history/history.ts'
import { getOwnValue } from '../../checkers/core/maps.ts'
import { stageKinds } from '../../checkers/data-types/workflow-steps.ts'
import { UsageError } from '../base/errors.ts'
import type { DataType } from '../plugin/data-types.ts'
import { formatFirstIssue } from './schedule/check.ts'

/** Operation → the value with which it is invoked. */
type CallShapes = Readonly<Record<string, z.ZodType>>

const integer = z.number().int()
const count = integer.min(0)
const text = z.string()
const nothing = z.null()

const steps = (...kinds: readonly z.ZodType[]) => z.array(z.union(kinds)).min(1)
const step = (kind: string, key: z.ZodType, value: z.ZodType) => z.tuple([z.literal(kind), key, value])

const readWrite = { read: nothing, write: integer }
const set = { read: nothing, add: integer }
const offsets = z.array(z.tuple([count, count]))
const logSteps = steps(step('send', count, integer), z.tuple([z.literal('poll'), nothing]))
const update = z.object({ id: integer, value: integer })
const mutation = z.object({ record: integer, size: count.max(1 << 20), offset: count.optional() })

/**
 * The allowed calls of each data type. Commands and Maelstrom workloads are not listed, because their calls have no
 * fixed form.
 */
const callShapes: { readonly [Type in DataType]?: CallShapes } = {
  register: { ...readWrite, cas: z.tuple([integer, integer]) },
  'read-write': readWrite,
  object: {
    ...readWrite,
    delete: nothing,
    cas: z.union([z.tuple([integer.nullable(), integer]), z.tuple([integer, nothing])]),
  },
  session: readWrite,
  'watched-register': readWrite,
  set,
  'removable-set': { ...set, remove: integer },
  queue: { enqueue: integer, dequeue: nothing },
  log: {
    assign: offsets,
    subscribe: z.array(count),
    commit: offsets,
    send: logSteps,
    poll: logSteps,
    txn: logSteps,
  },
  lock: { acquire: z.object({ ttlMs: z.number().positive() }), release: nothing },
  'multi-register': { txn: steps(step('r', text, nothing), step('w', text, integer)) },
  'list-append': { txn: steps(step('r', integer, nothing), step('append', integer, integer)) },
  'rw-register': { txn: steps(step('r', integer, nothing), step('w', integer, integer)) },
  bank: {
    open: z.record(text, integer),
    transfer: z.object({ from: text, to: text, amount: count }),
    read: nothing,
  },
  predicate: { insert: z.object({ table: z.enum(['a', 'b']), row: integer }), scan: nothing },
  broadcast: { broadcast: integer, read: nothing },
  leader: { leader: nothing },
  crdt: {
    read: nothing,
    increment: update,
    decrement: update,
    add: update,
    write: update,
    remove: update,
    put: update.extend({ entry: text }),
  },
  watch: {
    write: z.object({ changes: z.array(z.tuple([text, integer.nullable()])) }),
    read: nothing,
    watch: z.object({ forMs: z.number().min(0) }),
    compact: integer,
    load: z.number().min(0),
  },
  id: { generate: nothing },
  file: { append: mutation, write: mutation, read: nothing },
  directory: { create: z.tuple([text, integer]), rename: z.tuple([text, text]), list: nothing },
  job: { submit: z.array(text), read: nothing },
  'job-queue': {
    add: z.object({ job: integer, delayMs: count, workMs: count, throws: z.boolean() }),
    cancel: z.object({ job: integer }),
    promote: z.object({ job: integer }),
    read: nothing,
  },
  delivery: { commit: z.object({ id: integer }), read: nothing },
  saga: { start: z.object({ refusedAt: integer.nullable() }), read: nothing },
  workflow: { start: z.object({ stages: z.array(z.enum(stageKinds)) }), read: nothing },
}

/**
 * Validates the calls of a plan, which `source` names.
 * @throws UsageError naming the first call that the data type does not support
 */
export const checkCalls = (source: string, calls: readonly Call[], type: DataType): void => {
  const shapes = callShapes[type]
  if (shapes === undefined) return
  for (const [nth, { f, value }] of calls.entries()) {
    const shape = getOwnValue(shapes, f)
    if (shape === undefined)
      throw new UsageError(
        `${source}: calls.${nth}.f: expected ${Object.keys(shapes).join(' or ')}, found ${JSON.stringify(f)}`,
      )
    const { error } = shape.safeParse(value)
    if (error !== undefined) throw new UsageError(`${source}: ${formatFirstIssue(error, ['calls', `${nth}`, 'value'])}`)
  }
}
