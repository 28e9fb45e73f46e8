/**
 * Implements watches with persistent recursive watches (ZooKeeper 3.6). A notification carries only a path, so each
 * transaction creates one znode whose name encodes its changes. The revision is the znode's creation zxid, which the
 * client reads after the notification; these znodes are never deleted. ZooKeeper keeps no history, so every watch
 * starts at the current revision.
 */
import type { Client, ClientContext, WatchCall } from '../../harness/index.ts'
import { createClient } from '../shared/clients.ts'
import { adaptWatches, BufferedWatch, decodeChanges, encodeChanges } from '../shared/watches.ts'
import { classifyError } from './errors.ts'
import { ZooKeeperSession } from './session.ts'
import { addWatch, createSequential, getZxids, setData, sync } from './tree.ts'

export const WATCH_PATH = '/watch'
export const LOAD_PATH = '/load'

export const openWatch = async (context: ClientContext): Promise<Client<WatchCall>> => {
  const session = await ZooKeeperSession.open(context.node)
  // A session can watch a path only once, so each watch has its own session.
  const watching = new Set<ZooKeeperSession>()
  const close = (): void => {
    for (const one of [session, ...watching]) one.close()
  }
  const perform = adaptWatches({
    write: async (changes) => ({
      changes,
      revision: await createSequential(session, `${WATCH_PATH}/${encodeChanges(changes)}`),
    }),
    read: async () => {
      const [, { children }] = await Promise.all([sync(session, WATCH_PATH), getZxids(session, WATCH_PATH)])
      return children
    },
    open: async () => {
      const watchSession = await ZooKeeperSession.open(context.node)
      watching.add(watchSession)
      return startWatch(watchSession, context.options.watches === 'mixed')
    },
    load: () => setData(session, LOAD_PATH, ''),
  })
  return createClient({ close }, perform, classifyError)
}

/**
 * Sets the watch, then reads the zxid of the latest change. The watch starts after that zxid, and ignores notifications
 * of earlier transactions.
 */
const startWatch = async (session: ZooKeeperSession, isMixed: boolean): Promise<BufferedWatch> => {
  const { promise: begun, resolve: begin } = Promise.withResolvers<{ watch: BufferedWatch; from: number }>()
  const fail = (error: Error): unknown => begun.then(({ watch }) => watch.fail(error))
  session.onClose = fail
  session.onChange = (path) => {
    // Ignore notifications for the parent znode. They come from the extra one-time watch of `watches=mixed`.
    if (path === WATCH_PATH) return
    getZxids(session, path).then(async ({ created }) => {
      const { watch, from } = await begun
      if (created >= from) watch.report(created, decodeChanges(path.slice(WATCH_PATH.length + 1)))
    }, fail)
  }
  await addWatch(session, WATCH_PATH)
  const from = (await getZxids(session, WATCH_PATH, isMixed)).children + 1
  const watch = new BufferedWatch(from, () => session.close())
  begin({ watch, from })
  return watch
}
