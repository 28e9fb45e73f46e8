/** The main program of a worker node. It starts the library's program, and serves the calls of clients over HTTP. */
import { createServer, type IncomingMessage } from 'node:http'
import { Socket } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Call } from '../../../harness/index.ts'
import { EffectJournal } from './journal.ts'
import { startPrimaryProxy } from './primary-proxy.ts'
import type { RunningWorker, WorkerArguments, WorkerContext, WorkerProgram } from './program.ts'

/** The status of an answer that completes the operation as `fail`. */
export const DEFINITE_STATUS = 409

/** The status of a refusal. The body is the operation's value. */
export const REFUSED_STATUS = 412

/** The journal key under which each process records its start. */
export const STARTS_KEY = 'schism.starts'

const RESTART_MS = 500
const KEEPALIVE_MS = 15_000

class DefiniteFailure extends Error {
  constructor(
    body: string,
    readonly status: number,
  ) {
    super(body)
  }
}

const createContext = (given: WorkerArguments): WorkerContext => {
  const { node, options, sharedFolder, database } = given
  const journal = new EffectJournal(join(sharedFolder, 'effects.jsonl'))
  const starts = journal.read(STARTS_KEY).filter(({ value }) => value === node)
  const name = `${node}.${starts.length + 1}`
  journal.append(name, STARTS_KEY, 'start', node)
  const wrongDatabase = (wanted: string): never => {
    throw new Error(`the database of this system is ${database.kind}, not ${wanted}`)
  }
  return {
    node,
    process: name,
    options,
    sharedFolder,
    postgres: () => (database.kind === 'postgres' ? database.url : wrongDatabase('postgres')),
    redis: () => (database.kind === 'redis' ? database.servers : wrongDatabase('redis')),
    load: (specifier) => import(specifier),
    record: (key, type, value = null) => journal.append(name, key, type, value),
    effects: (key) => journal.read(key),
    fail: (reason) => {
      throw new DefiniteFailure(reason, DEFINITE_STATUS)
    },
    refuse: (value) => {
      throw new DefiniteFailure(JSON.stringify(value ?? null), REFUSED_STATUS)
    },
  }
}

/** Replaces this process by a new one, so that no half-started instance of the library stays behind. */
const startAgain = async (error: unknown): Promise<never> => {
  console.log(`the library did not start: ${String(error)}`)
  await sleep(RESTART_MS)
  return process.execve!(process.execPath, process.argv)
}

/**
 * Without keepalives, `pg` waits for ever for a server that has lost power. That is a matter of the deployment, and not
 * every library passes the option `keepAlive` on.
 */
const keepConnectionsAlive = (): void => {
  const { connect } = Socket.prototype
  Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
    return Reflect.apply(connect, this.setKeepAlive(true, KEEPALIVE_MS), args)
  }
}

/** Runs a worker. The first argument of the process is its `WorkerArguments` as JSON. */
export const runWorker = async (program: WorkerProgram): Promise<void> => {
  const given: WorkerArguments = JSON.parse(process.argv[2]!)
  const context = createContext(given)
  if (given.database.kind === 'postgres') keepConnectionsAlive()
  let worker: RunningWorker | undefined
  const answer = async (request: IncomingMessage, signal: AbortSignal): Promise<unknown> => {
    if (request.url === '/ready')
      return (worker ?? context.fail('the library has not started')).ready?.().then(() => null)
    const { call, client } = (await json(request)) as { call: Call; client: number }
    if (call.f === 'effects') return context.effects(call.key ?? '')
    return (worker ?? context.fail('the library has not started')).invoke(call, { client, signal })
  }
  createServer({ keepAliveTimeout: 0 }, (request, response) => {
    const gone = new AbortController()
    response.on('close', () => response.writableEnded || gone.abort())
    answer(request, gone.signal)
      .then((value) => response.end(JSON.stringify(value ?? null)))
      .catch((error: unknown) => {
        response.statusCode = error instanceof DefiniteFailure ? error.status : 500
        response.end(error instanceof Error ? error.message || error.name : String(error))
      })
  }).listen(given.port)
  process.once('SIGTERM', () => {
    void Promise.resolve(worker?.stop?.())
      .catch((error: unknown) => console.log(`the library did not stop: ${String(error)}`))
      .then(() => process.exit(0))
  })
  if (given.patroni !== undefined) startPrimaryProxy(given.patroni)
  // After the start, an uncaught error ends the process, and the run reports a crash.
  process.on('uncaughtException', startAgain)
  worker = await program(context).catch(startAgain)
  process.off('uncaughtException', startAgain)
}
