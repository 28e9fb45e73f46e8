/**
 * Implements watches with persistent recursive watches (ZooKeeper 3.6). A notification carries only a path, so each
 * transaction creates one znode whose name encodes its changes. The revision is the znode's creation zxid, which the client
 * reads after the notification; these znodes are never deleted. ZooKeeper keeps no history, so every watch starts at the
 * current revision.
 */
import type { Client, ClientContext, WatchCall } from '../../harness/index.ts'
import { clientOn } from '../shared/clients.ts'
import { decodeChanges, nameOf, onWatchedKeys, Watch } from '../shared/watches.ts'
import { classifyError } from './errors.ts'
import { Session } from './session.ts'
import { addWatch, createSequential, getZxids, setData, sync } from './tree.ts'

export const WATCHED = '/watch'
export const LOADED = '/load'

export const openWatch = async (context: ClientContext): Promise<Client<WatchCall>> => {
  const session = await Session.open(context.node)
  // A session can watch a path only once, so each watch has its own session.
  const watching = new Set<Session>()
  const close = (): void => {
    for (const one of [session, ...watching]) one.close()
  }
  const perform = onWatchedKeys({
    write: async (changes) => ({
      changes,
      revision: await createSequential(session, `${WATCHED}/${nameOf(changes)}`),
    }),
    read: async () => {
      const [, { children }] = await Promise.all([
        sync(session, WATCHED),
        getZxids(session, WATCHED),
      ])
      return children
    },
    open: async () => {
      const own = await Session.open(context.node)
      watching.add(own)
      return startWatch(own, context.options.watches === 'mixed')
    },
    load: () => setData(session, LOADED, ''),
  })
  return clientOn({ close }, perform, classifyError)
}

/**
 * Sets the watch, then reads the zxid of the latest change. The watch starts after that zxid, and ignores notifications of
 * earlier transactions.
 */
const startWatch = async (session: Session, isMixed: boolean): Promise<Watch> => {
  let begin = (_: { readonly watch: Watch; readonly from: number }): void => {}
  const begun = new Promise<Parameters<typeof begin>[0]>((resolve) => {
    begin = resolve
  })
  const fail = (error: Error): unknown => begun.then(({ watch }) => watch.fail(error))
  session.onClose = fail
  session.onChange = (path) => {
    // Ignore notifications for the parent znode. They come from the extra one-time watch of `watches=mixed`.
    if (path === WATCHED) return
    getZxids(session, path).then(async ({ created }) => {
      const { watch, from } = await begun
      if (created >= from) watch.report(created, decodeChanges(path.slice(WATCHED.length + 1)))
    }, fail)
  }
  await addWatch(session, WATCHED)
  const from = (await getZxids(session, WATCHED, isMixed)).children + 1
  const watch = new Watch(from, () => session.close())
  begin({ watch, from })
  return watch
}
