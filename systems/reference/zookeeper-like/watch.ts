/**
 * The watch workload, with persistent watches as for the real ZooKeeper (systems/zookeeper/watch.ts). Each transaction
 * creates one znode whose name encodes its changes. A watch ends when its session moves to another server, because it
 * would miss the changes in between.
 */
import {
  type ClientContext,
  DefiniteError,
  type WatchCall,
  type WatchNotice,
  type WatchValue,
} from '../../../harness/index.ts'
import type { PerformCall } from '../../shared/clients.ts'
import { decodeChanges, encodeChanges } from '../../shared/watches.ts'
import type { ReconnectingSession } from './session.ts'

const WATCHED = '/watch'

export const performWatches = (session: ReconnectingSession, { cluster }: ClientContext): PerformCall<WatchCall> => {
  let open: { readonly connection: string | undefined; readonly start: number; next: number } | undefined
  let notices: WatchNotice[] = []
  session.onChange = (path, zxid) => notices.push([zxid, decodeChanges(path.slice(WATCHED.length + 1))])
  const watch = async (value: WatchValue): Promise<WatchValue> => {
    if (value.from !== undefined) {
      const start = (await session.request({ type: 'addWatch', path: WATCHED })).revision! + 1
      open = { connection: session.connection, start, next: start }
      notices = []
    }
    await cluster.sleep(value.forMs)
    await session.awaitChange(0)
    if (open === undefined || open.connection !== session.connection) throw new DefiniteError('the watch has ended')
    const { start, next: from } = open
    open.next = (notices.at(-1)?.[0] ?? from - 1) + 1
    return { ...value, start, from, notices: notices.splice(0) }
  }
  return async ({ f, value }) => {
    if (f === 'watch') return watch(value)
    if (f === 'compact') throw new DefiniteError('this system has no compaction')
    // This system has no snapshots, so extra load would only lengthen the log. Just wait.
    if (f === 'load') return cluster.sleep(value).then(() => value)
    if (f === 'read') {
      await session.sync()
      return (await session.request({ type: 'exists', path: WATCHED })).revision!
    }
    const { revision } = await session.write({
      f: 'create',
      path: `${WATCHED}/${encodeChanges(value.changes)}`,
      text: '',
      sequential: true,
    })
    return { changes: value.changes, revision: revision! }
  }
}
