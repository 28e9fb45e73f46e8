/** The kinds of checks that `bench/speed.ts` times. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { EventInput } from '../../checkers/core/history/history.ts'
import { createQueueService, createRegisterService, simulateClients } from '../histories.ts'
import { writeLines } from '../measure.ts'
import { type DatabaseKind, simulateTransactions, type TransactionModel } from '../transaction-histories.ts'
import {
  createBankService,
  createCounterService,
  createSetService,
  createStockService,
  withSilentFailures,
} from './services.ts'

export interface Case {
  readonly name: string
  /** The name of the same check on a tenth of the calls. */
  readonly smaller?: string
  /** Writes the histories if necessary, and returns their paths. */
  readonly files: () => readonly string[]
  readonly isValid: boolean
  /** Absent if it is inferred. */
  readonly model?: string
  readonly promise?: string
  readonly withHtml?: true
  /** The model of `porcupine/main.go`, if Porcupine can do the job. */
  readonly peer?: string
}

interface Kind extends Pick<Case, 'name' | 'model' | 'promise' | 'withHtml' | 'peer'> {
  /** The smaller of the two sizes. */
  readonly calls: number
  readonly generate: (calls: number, isValid: boolean) => readonly EventInput[]
}

/** Gives the value that a read of a broken service returns instead, or undefined to leave the read alone. */
type Spoil = (value: never, call: number) => unknown

const READS = ['read', 'count', 'dequeue']

/** In an invalid history, `spoil` changes the reads after this share of the events, up to `max` of them. */
const ofService =
  (service: Parameters<typeof simulateClients>[1], spoil: Spoil, load = {}, { from = 0.8, max = 1 } = {}) =>
  (operations: number, isValid: boolean): readonly EventInput[] => {
    const events: EventInput[] = []
    let left = isValid ? 0 : max
    simulateClients({ operations, clients: 5, ...load }, service, (event) => {
      const isDue = left > 0 && events.length > 2 * operations * from && event.type === 'ok' && READS.includes(event.f)
      const value = isDue && event.value !== null ? spoil(event.value as never, events.length) : undefined
      if (value !== undefined) left--
      events.push(value === undefined ? event : { ...event, value })
    })
    return events
  }

const ofDatabase =
  (model: TransactionModel, broken: DatabaseKind) =>
  (calls: number, isValid: boolean): readonly EventInput[] => {
    const events: EventInput[] = []
    simulateTransactions(isValid ? 'serializable' : broken, model, calls, (event) => events.push(event))
    return events
  }

const toInitial: Spoil = () => null
const fiveValues = withSilentFailures(createRegisterService({ keys: 1, values: 5 }))
const register = { model: 'cas-register', peer: 'register' }
const someUnknown = { unknownPerMille: 10 }
const oneRegister = ofService(fiveValues, toInitial, someUnknown)
const unique = ofService(createRegisterService({ keys: 100 }), toInitial, { clients: 20, ...someUnknown })
const replicas = ofService(createRegisterService({ keys: 20, lag: 20 }), toInitial)
const counter = ofService(createCounterService, (sum: number) => sum >> 1)
const queue = ofService(createQueueService, () => 1, { clients: 10 })
const stock = ofService(createStockService, (count: number) => count + 40)
const lagging = ofService(
  fiveValues,
  (value: number, at) => (at % 50 === 0 ? (value + 1) % 5 : undefined),
  someUnknown,
  { from: 0, max: Number.POSITIVE_INFINITY },
)
const set = ofService(createSetService, (all: readonly number[]) => all.slice(1), {}, { from: 0.8, max: 9 })
const bank = ofService(createBankService, (balances: object) => ({ ...balances, 0: 99 }))
const registerTransactions = ofDatabase('rw-register', 'stale')

const kinds: readonly Kind[] = [
  { name: 'small register, inferred', calls: 50, generate: ofService(fiveValues, toInitial), peer: 'register' },
  { name: 'register', calls: 1000, generate: oneRegister, ...register },
  { name: 'register, inferred', calls: 1000, generate: oneRegister, peer: 'register' },
  { name: 'register, --html', calls: 3000, generate: oneRegister, model: 'cas-register', withHtml: true },
  {
    name: 'register, 20 clients',
    calls: 1000,
    generate: ofService(fiveValues, toInitial, { clients: 20 }),
    ...register,
  },
  { name: 'register, lagging reads', calls: 1000, generate: lagging, ...register },
  { name: 'unique registers', calls: 10_000, generate: unique, ...register },
  { name: 'unique registers, sequential', calls: 3000, generate: unique, model: 'cas-register', promise: 'sequential' },
  { name: 'replicas, causal', calls: 3000, generate: replicas, model: 'register', promise: 'causal' },
  { name: 'counter, bounds', calls: 3000, generate: counter, model: 'counter' },
  { name: 'counter', calls: 3000, generate: counter, model: 'counter', promise: 'linearizable', peer: 'counter' },
  { name: 'queue', calls: 3000, generate: queue, model: 'queue' },
  { name: 'set', calls: 3000, generate: set, model: 'set', promise: 'linearizable' },
  { name: 'bank', calls: 3000, generate: bank, model: 'bank' },
  {
    name: 'own model',
    calls: 1000,
    generate: stock,
    model: join(import.meta.dirname, 'stock-model.js'),
    peer: 'stock',
  },
  { name: 'transactions, inferred', calls: 3000, generate: registerTransactions },
  { name: 'transactions', calls: 3000, generate: registerTransactions, model: 'rw-register' },
  { name: 'list-append', calls: 3000, generate: ofDatabase('list-append', 'snapshot'), model: 'list-append' },
]

/** Each kind, valid and invalid, small and ten times larger. @param folder where to write the histories */
export const listGeneratedCases = (folder: string): readonly Case[] =>
  kinds.flatMap(({ name, calls, generate, ...how }) =>
    [true, false].flatMap((isValid) => {
      const nameOf = (size: number): string => `${name}, ${isValid ? 'valid' : 'invalid'}, ${size}`
      return [calls, 10 * calls].map((size): Case => {
        const path = join(folder, 'history.jsonl')
        const files = (): readonly string[] => {
          writeLines(path, (write) => {
            for (const event of generate(size, isValid)) write(JSON.stringify(event))
          })
          return [path]
        }
        return { ...how, name: nameOf(size), files, isValid, ...(size > calls && { smaller: nameOf(calls) }) }
      })
    }),
  )

/** @param folder the test data in Porcupine's module */
export const listPorcupineCases = (folder: string): readonly Case[] => {
  const logs = readdirSync(join(folder, 'jepsen'))
    .map((name) => join(folder, 'jepsen', name))
    .filter((path) => statSync(path).size > 0)
  const etcd = { name: `${logs.length} etcd logs`, files: () => logs, isValid: false, peer: 'register' }
  return [
    { ...etcd, ...register },
    { ...etcd, name: `${etcd.name}, inferred` },
    ...readdirSync(join(folder, 'kv')).map((name) => ({
      name: `kv, inferred, ${name}`,
      files: () => [join(folder, 'kv', name)],
      isValid: name.includes('ok'),
      peer: 'kv',
    })),
  ]
}
