/** The clients of all data types. A register, a list, an account and an element of a set are one document each. */
import {
  type BankCall,
  type Call,
  type Client,
  type ClientContext,
  DefiniteError,
  type ListAppendCall,
  MalformedAnswer,
  type OpenClient,
  type PredicateCall,
  type ReadWriteCall,
  type RwRegisterCall,
} from '../../harness/index.ts'
import { adaptRegisters, adaptSet, type PerformCall, parseInteger, parseIntegerOrNull } from '../shared/clients.ts'
import type { Access } from './connection.ts'
import { Router } from './router.ts'

/** All collections that the clients use. They must exist, because not every transaction can create one. */
export const COLLECTIONS = ['values', 'accounts', 'elements', 'rows_a', 'rows_b'] as const

/**
 * Each write and compare-and-set increments `writes`. MongoDB skips an update that changes nothing, so an old primary
 * could acknowledge it without asking a majority.
 */
const registers = (router: Router) =>
  adaptRegisters({
    read: (key) =>
      router.read(true, async (connection, options) => {
        const found = await connection.collection('values').findOne({ _id: key }, options)
        return parseIntegerOrNull(found?.value)
      }),
    write: (key, value) =>
      router.write((connection, options) =>
        connection
          .collection('values')
          .updateOne({ _id: key }, { $set: { value }, $inc: { writes: 1 } }, { ...options, upsert: true }),
      ),
    compareAndSet: (key, from, to) =>
      router.write(async (connection, options) => {
        const value = { $cond: [{ $eq: ['$value', from] }, to, '$value'] }
        const writes = { $add: [{ $ifNull: ['$writes', 0] }, 1] }
        const before = await connection
          .collection('values')
          .findOneAndUpdate({ _id: key }, [{ $set: { value, writes } }], {
            ...options,
            upsert: true,
          })
        return parseIntegerOrNull(before?.value)
      }),
  })

const set = (router: Router) =>
  adaptSet({
    read: () =>
      router.read(false, async (connection, options) => {
        const found = await connection.collection('elements').find({}, options).toArray()
        return found.map(({ _id }) => parseInteger(_id))
      }),
    add: (element) =>
      router.write((connection, options) => connection.collection('elements').insertOne({ _id: element }, options)),
  })

const parseList = (found: unknown = []): readonly number[] => {
  if (!Array.isArray(found)) throw new MalformedAnswer(found, 'a list of integers')
  return found.map(parseInteger)
}

const listAppend =
  (router: Router): PerformCall<ListAppendCall> =>
  (call) =>
    router.transact(async (connection, options) => {
      const lists = connection.collection('values')
      const done: ListAppendCall['value'][number][] = []
      for (const operation of call.value) {
        const [kind, key, element] = operation
        const filter = { _id: `list ${key}` }
        if (kind === 'append') {
          await lists.updateOne(filter, { $push: { list: element } }, { ...options, upsert: true })
          done.push(operation)
        } else done.push(['r', key, parseList((await lists.findOne(filter, options))?.list)])
      }
      return done
    })

const rwRegister =
  (router: Router): PerformCall<RwRegisterCall> =>
  (call) =>
    router.transact(async (connection, options) => {
      const values = connection.collection('values')
      const done: RwRegisterCall['value'][number][] = []
      for (const operation of call.value) {
        const [kind, _id, value] = operation
        if (kind === 'w') {
          await values.updateOne({ _id }, { $set: { value } }, { ...options, upsert: true })
          done.push(operation)
        } else done.push(['r', _id, parseIntegerOrNull((await values.findOne({ _id }, options))?.value)])
      }
      return done
    })

/**
 * A transfer computes the new balances in the client, so it relies on the transaction to prevent concurrent changes.
 */
const bank =
  (router: Router): PerformCall<BankCall> =>
  (call) =>
    router.transact<BankCall['value']>(async (connection, options) => {
      const accounts = connection.collection('accounts')
      const balanceOf = async (_id: string): Promise<number> => {
        const found = await accounts.findOne({ _id }, options)
        if (found === null) throw new DefiniteError(`there is no account ${_id}`)
        return parseInteger(found.balance)
      }
      switch (call.f) {
        case 'open':
          for (const [_id, balance] of Object.entries(call.value)) {
            const update = { $setOnInsert: { balance: balance ?? 0 } }
            await accounts.updateOne({ _id }, update, { ...options, upsert: true })
          }
          return call.value
        case 'read': {
          const found = await accounts.find({}, options).toArray()
          return Object.fromEntries(found.map(({ _id, balance }) => [_id, parseInteger(balance)]))
        }
        case 'transfer': {
          const { from, to, amount } = call.value
          const [has, other] = [await balanceOf(from), await balanceOf(to)]
          if (has < amount) throw new DefiniteError(`${from} has ${has}, less than ${amount}`)
          await accounts.updateOne({ _id: from }, { $set: { balance: has - amount } }, options)
          await accounts.updateOne({ _id: to }, { $set: { balance: other + amount } }, options)
          return call.value
        }
      }
    })

const predicate =
  (router: Router): PerformCall<PredicateCall> =>
  (call) =>
    router.transact<PredicateCall['value']>(async (connection, options) => {
      const owner = Number(call.key)
      const findRows = async (skipped?: string): Promise<readonly number[]> => {
        const rows: number[] = []
        for (const table of ['a', 'b'].filter((one) => one !== skipped)) {
          const cursor = connection.collection(`rows_${table}`).find({ owner }, options)
          rows.push(...(await cursor.toArray()).map(({ row }) => parseInteger(row)))
        }
        return rows
      }
      if (call.f === 'scan') return [await findRows(), await findRows()]
      const { table, row, insertsFirst, otherTableOnly } = call.value
      const insert = () => connection.collection(`rows_${table}`).insertOne({ owner, row }, options)
      if (insertsFirst) await insert()
      const other = (await findRows(otherTableOnly && table)).find((found) => found !== row)
      if (other !== undefined) throw new DefiniteError(`there is row ${other} already`)
      if (!insertsFirst) await insert()
      return call.value
    })

/** Returns a client factory for each data type. */
export const createClients = <Context extends ClientContext>(accessOf: (context: Context) => Access) => {
  const open =
    <C extends Call>(performOf: (router: Router) => PerformCall<C>, isSession = false) =>
    async (context: Context): Promise<Client<C>> => {
      const router = new Router(context, accessOf(context), isSession)
      return router.toClient(performOf(router))
    }
  return {
    register: open(registers),
    'read-write': open(registers) as OpenClient<ReadWriteCall>,
    session: open(registers, true) as OpenClient<ReadWriteCall>,
    set: open(set),
    'list-append': open(listAppend),
    'rw-register': open(rwRegister),
    bank: open(bank),
    predicate: open(predicate),
  }
}
