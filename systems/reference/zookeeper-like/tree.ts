/**
 * The replicated state: sessions, and a tree of regular, ephemeral and sequential znodes (Hunt and others, "ZooKeeper:
 * Wait-free coordination for Internet-scale systems", 2010, sections 2.1 and 2.2). Parents need not be created.
 */
export type Write =
  | { readonly f: 'createSession'; readonly timeoutMs: number }
  | { readonly f: 'closeSession' | 'sync' }
  | {
      readonly f: 'create'
      readonly path: string
      readonly text: string
      readonly ephemeral?: boolean
      readonly sequential?: boolean
    }
  /** If `version` is given, succeeds only if the znode has that version. */
  | {
      readonly f: 'setData'
      readonly path: string
      readonly text: string
      readonly version?: number
    }

/** `xid` is a sequence number that increases within a session. */
export type Txn = Write & { readonly session: string; readonly xid: number }

export interface Outcome {
  readonly refused?: 'session expired' | 'no node' | 'node exists' | 'bad version'
  /** The path of the znode that was created or changed. */
  readonly path?: string
  /** The zxid of the transaction. */
  readonly revision?: number
}

export interface Znode {
  readonly text: string
  readonly version: number
  /** The zxid of the transaction that last changed the znode. */
  readonly zxid: number
}

interface Session {
  readonly timeoutMs: number
  readonly ephemerals: string[]
  xid: number
  last: Outcome
}

export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'))

export class Tree {
  readonly znodes = new Map<string, Znode>()
  readonly sessions = new Map<string, Session>()
  private readonly closed = new Set<string>()
  /** By parent path: its children, how many were ever created, and the zxid of the latest creation. */
  readonly parents = new Map<string, { readonly children: Set<string>; count: number; zxid: number }>()
  zxid = 0

  constructor(private readonly onChange: (path: string) => void) {}

  /**
   * Applies a committed transaction. A duplicate, or a request older than the session's last one, is skipped to keep
   * FIFO client order.
   */
  apply(zxid: number, txn: Txn): Outcome {
    this.zxid = zxid
    if (txn.f === 'createSession' && !this.closed.has(txn.session) && !this.sessions.has(txn.session))
      this.sessions.set(txn.session, { timeoutMs: txn.timeoutMs, ephemerals: [], xid: 0, last: {} })
    const session = this.sessions.get(txn.session)
    if (session === undefined) return { refused: 'session expired' }
    if (txn.f === 'closeSession') return this.close(txn.session, session)
    if (txn.xid <= session.xid) return session.last
    session.xid = txn.xid
    session.last = txn.f === 'create' ? this.create(txn, session) : txn.f === 'setData' ? this.setData(txn) : {}
    return session.last
  }

  private create(write: Write & { readonly f: 'create' }, { ephemerals }: Session): Outcome {
    const { children = new Set<string>(), count = 0 } = this.parents.get(parentOf(write.path)) ?? {}
    const path = write.sequential ? write.path + String(count).padStart(10, '0') : write.path
    if (this.znodes.has(path)) return { refused: 'node exists' }
    this.parents.set(parentOf(path), {
      children: children.add(path),
      count: count + 1,
      zxid: this.zxid,
    })
    if (write.ephemeral) ephemerals.push(path)
    return this.store(path, write.text, 0)
  }

  private setData({ path, text, version }: Write & { readonly f: 'setData' }): Outcome {
    const old = this.znodes.get(path)
    if (old === undefined) return { refused: 'no node' }
    return (version ?? old.version) === old.version
      ? this.store(path, text, old.version + 1)
      : { refused: 'bad version' }
  }

  private store(path: string, text: string, version: number): Outcome {
    this.znodes.set(path, { text, version, zxid: this.zxid })
    this.onChange(path)
    return { path, revision: this.zxid }
  }

  private close(name: string, { ephemerals }: Session): Outcome {
    this.sessions.delete(name)
    this.closed.add(name)
    for (const path of ephemerals) {
      this.znodes.delete(path)
      this.parents.get(parentOf(path))!.children.delete(path)
      this.onChange(path)
    }
    return {}
  }
}
