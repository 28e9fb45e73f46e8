/**
 * Implements watches with blocking queries, which return all keys under a prefix once any of them changes. Consul keeps
 * no history, so each transaction creates one key whose name encodes its changes. Every watch starts at the current
 * revision.
 */
import { setTimeout } from 'node:timers/promises'
import { type Client, type ClientContext, monotonicMs, type WatchCall } from '../../harness/index.ts'
import { createClient } from '../shared/clients.ts'
import { adaptWatches, BufferedWatch, decodeChanges, encodeChanges } from '../shared/watches.ts'
import { ConsulApi } from './api.ts'
import { classifyError } from './errors.ts'

const PREFIX = 'watch/'

/** Pause between queries, ms. Consul's documentation advises rate limiting, and each query returns all keys. */
const PAUSE_MS = 50

export const openWatch = async ({ node, options }: ClientContext): Promise<Client<WatchCall>> => {
  const api = new ConsulApi(node, options)
  const watching = new Set<ConsulApi>()
  const close = async (): Promise<void> => {
    await Promise.all([api, ...watching].map((one) => one.close()))
  }
  const perform = adaptWatches({
    write: async (changes, signal) => {
      // The timestamp makes the key unique: rewriting a key with the same value would not change its revision.
      const key = `${PREFIX}${encodeChanges(changes)}${monotonicMs()}`
      const [entry] = await api.transact([{ Verb: 'set', Key: key }], signal)
      return { changes, revision: entry!.ModifyIndex }
    },
    read: async (signal) => (await api.read(`${PREFIX}?keys`, signal)).index,
    open: async (_from, _progress, signal) => {
      const watchApi = new ConsulApi(node, options)
      watching.add(watchApi)
      const { index } = await watchApi.read(`${PREFIX}?keys`, signal)
      const watch = new BufferedWatch(index + 1, () => watchApi.close())
      void follow(watchApi, watch, index)
      return watch
    },
    load: () => api.put('/v1/kv/load', undefined, new AbortController().signal),
  })
  return createClient({ close }, perform, classifyError)
}

const follow = async (api: ConsulApi, watch: BufferedWatch, start: number): Promise<void> => {
  const never = new AbortController().signal
  try {
    for (let last = start; ;) {
      const { found, index } = await api.read(`${PREFIX}?recurse&index=${last}`, never)
      const changed = found.filter(({ ModifyIndex }) => ModifyIndex > last)
      for (const { Key, ModifyIndex } of changed.toSorted((a, b) => a.ModifyIndex - b.ModifyIndex))
        watch.report(ModifyIndex, decodeChanges(Key.slice(PREFIX.length)))
      last = index
      await setTimeout(PAUSE_MS)
    }
  } catch (error) {
    watch.fail(error as Error)
  }
}
