/** The clients for Tarantool. Each operation is one transaction, which a Lua function on the server executes. */
import type {
  Call,
  Client,
  ClientContext,
  ListAppendCall,
  ListAppendOperation,
  RegisterCall,
  RwRegisterCall,
  RwRegisterOperation,
  SetCall,
} from '../../harness/index.ts'
import { adaptRegisters, adaptSet, createClient, type PerformCall } from '../shared/clients.ts'
import { classifyError, TarantoolConnection, type TxnOperation } from './connection.ts'

const OPEN_LIMIT_MS = 1000

/** Performs a transaction, which may go to a replica if it only reads. */
type Transact = (operations: readonly TxnOperation[], isRead?: boolean) => Promise<readonly unknown[]>

const open = async <C extends Call>(
  { cluster, node, options }: ClientContext,
  performOn: (transact: Transact) => PerformCall<C>,
): Promise<Client<C>> => {
  const limits = { limitMs: OPEN_LIMIT_MS }
  const primary = await TarantoolConnection.open(cluster.nodes[0]!, limits)
  const openReader = () =>
    TarantoolConnection.open(node, limits).catch((error: unknown) => {
      primary.close()
      throw error
    })
  const reader = options.reads === 'own' ? await openReader() : primary
  const close = (): void => {
    for (const connection of [primary, reader]) connection.close()
  }
  const isConfirmed = options.reads === 'confirmed'
  let servedBy: string | undefined
  const transact: Transact = (operations, isRead = false) => {
    const connection = isRead ? reader : primary
    servedBy = connection === primary ? cluster.nodes[0]!.name : node.name
    return connection.transact(isConfirmed, operations)
  }
  return {
    ...createClient({ close }, performOn(transact), classifyError),
    servedBy: () => servedBy,
  }
}

export const openRegister = (context: ClientContext): Promise<Client<RegisterCall>> =>
  open(context, (transact) => {
    const one = async (isRead: boolean, ...operation: TxnOperation): Promise<number | null> =>
      (await transact([operation], isRead))[0] as number | null
    const keyOf = (key: string): string => `register/${key}`
    return adaptRegisters({
      read: (key) => one(true, 'r', keyOf(key)),
      write: (key, value) => one(false, 'w', keyOf(key), value),
      compareAndSet: (key, from, to) => one(false, 'cas', keyOf(key), from, to),
    })
  })

export const openSet = (context: ClientContext): Promise<Client<SetCall>> =>
  open(context, (transact) =>
    adaptSet({
      read: async () => (await transact([['elements']], true))[0] as readonly number[],
      add: (element) => transact([['add', element]]),
    }),
  )

export const openListAppend = (context: ClientContext): Promise<Client<ListAppendCall>> =>
  open(context, (transact) => async ({ value }) => {
    const seen = await transact(...transactionOf('list', value))
    return value.map(
      (operation, at): ListAppendOperation =>
        operation[0] === 'r' ? ['r', operation[1], (seen[at] ?? []) as readonly number[]] : operation,
    )
  })

export const openRwRegister = (context: ClientContext): Promise<Client<RwRegisterCall>> =>
  open(context, (transact) => async ({ value }) => {
    const seen = await transact(...transactionOf('row', value))
    return value.map(
      (operation, at): RwRegisterOperation =>
        operation[0] === 'r' ? ['r', operation[1], seen[at] as number | null] : operation,
    )
  })

const transactionOf = (
  type: string,
  value: (ListAppendCall | RwRegisterCall)['value'],
): [operations: readonly TxnOperation[], isRead: boolean] => [
  value.map(([kind, key, written]) => [kind, `${type}/${key}`, written]),
  value.every(([kind]) => kind === 'r'),
]
