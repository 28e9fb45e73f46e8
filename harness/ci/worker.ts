/** Runs the cases of a matrix on a worker thread. */
import { BroadcastChannel } from 'node:worker_threads'
import { StoreError } from '../../results/store.ts'
import { loadCatalog } from '../catalog.ts'
import { EnvironmentError, UsageError } from '../errors.ts'
import { type CaseJob, type PlayedCase, playCase } from './play.ts'

/** The broadcast channel for the request to stop. */
export const STOP = 'schism ci: stop'

export type CaseAnswer =
  | ({ readonly kind: 'played' } & PlayedCase)
  /** `withdrawn`: no worker of the queue began it in time. */
  | { readonly kind: 'usage' | 'environment' | 'bug' | 'withdrawn'; readonly message: string }

const loading = loadCatalog()
const stopping = new AbortController()
const stop = (): void => stopping.abort(new Error('interrupted'))
const channel = new BroadcastChannel(STOP)
channel.onmessage = stop
channel.unref()

/** @throws on a bug */
export default async ({
  isStopped,
  ...job
}: CaseJob & { readonly isStopped: boolean }): Promise<CaseAnswer> => {
  if (isStopped) stop()
  try {
    return { kind: 'played', ...(await playCase(job, await loading, stopping.signal)) }
  } catch (error) {
    if (error instanceof UsageError) return { kind: 'usage', message: error.message }
    if (error instanceof EnvironmentError || error instanceof StoreError)
      return { kind: 'environment', message: error.message }
    throw error
  }
}
