/**
 * Simulates a correct etcd, and records its clients in the format of etcd's robustness tests. Shares no code with the
 * checker.
 */

// biome-ignore lint/suspicious/noExplicitAny: tests change any field of a report
export type Json = any

export interface EtcdRecords {
  readonly operations: Json[]
  readonly watches: Json[]
}

const KEYS = ['a', 'b', 'c']
const LEASE = '7587883012345678901'

/** A simulated etcd server. It keeps a log of all changes, and derives the state at any revision from that log. */
class Server {
  readonly changes: Json[] = []
  revision = 1
  private compacted = -1
  private hasLease = false

  get(Key: string, revision = this.revision): Json {
    const last = this.changes.findLast((one) => one.Key === Key && one.Revision <= revision)
    return last?.stored
  }

  list(revision: number): Json {
    const KVs = KEYS.flatMap((Key) => {
      const stored = this.get(Key, revision)
      return stored === undefined ? [] : [{ Key, ...stored }]
    })
    return { KVs: KVs.slice(0, 2), Count: KVs.length }
  }

  serve({ Type, Range, Txn, Compact }: Json): Json {
    if (Type === 'range')
      return Range.Revision > 0 && Range.Revision < this.compacted
        ? { Error: 'compacted' }
        : { Range: this.list(Range.Revision || this.revision), Revision: this.revision }
    if (Type === 'txn') return this.transact(Txn)
    if (Type === 'compact') {
      if (Compact.Revision <= this.compacted) return { ClientError: 'revision has been compacted' }
      this.compacted = Compact.Revision
      return { Revision: -1 }
    }
    if (Type === 'leaseGrant') this.hasLease = true
    else {
      const leased = KEYS.filter((key) => this.changes.findLast(({ Key }) => Key === key)?.lease)
      for (const key of leased) this.change(key)
      if (leased.length > 0) this.revision++
      this.hasLease = false
    }
    return { Revision: this.revision }
  }

  private transact({ Conditions: [condition], OperationsOnSuccess: actions }: Json): Json {
    if (actions.some(({ Put }: Json) => Put?.LeaseID) && !this.hasLease) return { Error: 'no lease' }
    if (condition && (this.get(condition.Key)?.ModRevision ?? 0) !== condition.ExpectedRevision)
      return { Txn: { Failure: true }, Revision: this.revision }
    const before = this.changes.length
    const Results = actions.map(({ Put, Delete }: Json) => {
      if (Delete && !this.get(Delete.Key)) return {}
      this.change((Put ?? Delete).Key, Put)
      return { Deleted: Delete ? 1 : 0 }
    })
    if (this.changes.length > before) this.revision++
    return { Txn: { Results }, Revision: this.revision }
  }

  private change(Key: string, put?: Json): void {
    const PrevValue = this.get(Key)
    const Revision = this.revision + 1
    const Type = put ? 'put-operation' : 'delete-operation'
    const stored = put && {
      Value: put.Value,
      ModRevision: Revision,
      Version: (PrevValue?.Version ?? 0) + 1,
    }
    const event = {
      Type,
      Key,
      Value: put?.Value,
      Revision,
      IsCreate: Boolean(put && !PrevValue),
      PrevValue,
    }
    this.changes.push({ Key, Revision, stored, event, lease: put?.LeaseID })
  }
}

const generateRequest = (randomBelow: (bound: number) => number, nth: number, server: Server): Json => {
  const at = randomBelow(KEYS.length)
  const [Key, other] = [KEYS[at]!, KEYS[(at + 1) % KEYS.length]]
  const put = (LeaseID?: string) => ({
    Type: 'put-operation',
    Put: { Key, Value: { Value: `v${nth}` }, LeaseID },
  })
  const remove = { Type: 'delete-operation', Delete: { Key: other } }
  const txn = (OperationsOnSuccess: Json[], ...Conditions: Json[]) => ({
    Type: 'txn',
    Txn: { Conditions, OperationsOnSuccess },
  })
  const range = (Revision: number) => ({
    Type: 'range',
    Range: { Start: 'a', End: 'z', Limit: 2, Revision },
  })
  const past = 1 + randomBelow(server.revision)
  const all = [
    range(0),
    range(past),
    txn([put()]),
    txn([put(), remove]),
    txn([remove]),
    txn([put(LEASE)]),
    txn([put()], { Key, ExpectedRevision: server.get(Key, past)?.ModRevision ?? 0 }),
    { Type: 'compact', Compact: { Revision: past >> 1 } },
    { Type: 'leaseGrant', LeaseGrant: { LeaseID: LEASE } },
    { Type: 'leaseRevoke', LeaseRevoke: { LeaseID: LEASE } },
  ]
  return all[nth === 0 ? 0 : randomBelow(all.length)]
}

/**
 * Simulates four clients with overlapping requests, and returns their records. One in `lossy` transactions gets no
 * response, and half of those still take effect.
 */
export const recordEtcd = (seed: number, requests: number, lossy = 12): EtcdRecords => {
  let state = seed
  const randomBelow = (bound: number): number => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * bound)
  }
  const server = new Server()
  const operations = Array.from({ length: requests }, (_, nth) => {
    const Input = generateRequest(randomBelow, nth, server)
    const isLost = Input.Type === 'txn' && randomBelow(lossy) === 0
    const answer = isLost && randomBelow(2) === 0 ? undefined : server.serve(Input)
    const moment = 100 + nth * 10
    const Output = isLost ? { Error: 'context deadline exceeded' } : answer
    return {
      ClientId: nth % 4,
      Input,
      Call: moment - randomBelow(19),
      Output,
      Return: moment + 1 + randomBelow(19),
    }
  })
  const watch = (Key: string, Revision: number) => {
    const shown = server.changes.filter((one) => one.Key.startsWith(Key) && one.Revision >= Revision)
    const batches = [...new Set(shown.map((one) => one.Revision))].map((revision) => ({
      Events: shown.filter((one) => one.Revision === revision).map(({ event }) => event),
    }))
    const progress = { IsProgressNotify: true, Revision: server.revision }
    return { Request: { Key, Revision, WithPrefix: true }, Responses: [...batches, progress] }
  }
  const watches = [watch('', 1), watch('b', 1 + randomBelow(server.revision))]
  return JSON.parse(JSON.stringify({ operations, watches }))
}
