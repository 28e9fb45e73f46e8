/** The client of a worker node. It sends each call as JSON, and never retries. */
import {
  type Client,
  type Cluster,
  type ClusterNode,
  DefiniteError,
  type Effect,
  Refused,
} from '../../../harness/index.ts'
import { parseJson } from '../../shared/clients.ts'
import { HttpConnection, isConnectFailure } from '../../shared/http.ts'
import { DEFINITE_STATUS, REFUSED_STATUS, STARTS_KEY } from './runtime.ts'

export const WORKER_PORT = 8080

let openedClients = 0

const ask = async (http: HttpConnection, path: string, content: unknown, signal: AbortSignal) => {
  const { status, body } = await http.request('POST', path, content, signal).catch((error) => {
    throw isConnectFailure(error) ? new DefiniteError(error.message) : error
  })
  if (status === DEFINITE_STATUS) throw new DefiniteError(body)
  if (status === REFUSED_STATUS) throw new Refused(JSON.parse(body))
  if (status !== 200) throw new Error(body)
  return parseJson(body)
}

export const openWorkerClient = async ({ node }: { readonly node: ClusterNode }): Promise<Client> => {
  const http = new HttpConnection(node.endpoint(WORKER_PORT))
  const client = ++openedClients
  return {
    invoke: (call, signal) => ask(http, '/invoke', { call, client }, signal),
    close: () => http.close(),
  }
}

/** Checks that the library runs on every worker, and that all workers write to the same journal. */
export const requireReadyWorkers = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  const workers = nodes.filter(({ serves }) => serves)
  for (const node of workers) {
    const http = new HttpConnection(node.endpoint(WORKER_PORT))
    try {
      await ask(http, '/ready', null, signal)
      const call = { f: 'effects', key: STARTS_KEY, value: null }
      const starts = (await ask(http, '/invoke', { call }, signal)) as readonly Effect[]
      const missing = workers.find(({ name }) => !starts.some(({ value }) => value === name))
      if (missing !== undefined)
        throw new Error(`its journal lacks the start of ${missing.name}; workers must run on one host`)
    } catch (error) {
      throw new Error(`${node.name}: ${(error as Error).message}`, { cause: error })
    } finally {
      await http.close()
    }
  }
}
