/** Connects to the Docker engine, and turns its errors into one-line EnvironmentErrors that say what failed and why. */

import { createRequire } from 'node:module'
import type Docker from 'dockerode'
import { fieldsOf } from '../../../../checkers/core/js-values.ts'
import { tryOr } from '../../../../checkers/core/try-or.ts'
import { EnvironmentError, messageOf, UsageError } from '../../../base/errors.ts'
import { describeControllerHost, listCandidates } from './connection/choose.ts'
import { type Endpoint, NoEngineError } from './connection/endpoint.ts'
import { ConnectionPool } from './connection/pool.ts'

export type Engine = Docker

export interface EngineInfo {
  readonly version: string
  readonly api: string
  readonly kernel: string
  /** The CPU architecture, by Docker's name for it: `amd64` or `arm64`. */
  readonly processor: string
  readonly processors: number
  readonly system: string
  readonly storage: string
  readonly cgroup: string
  /** The host name of the machine that runs the engine. */
  readonly host: string
  readonly product: 'Docker' | 'Podman'
  readonly isRootless: boolean
}

const require = createRequire(import.meta.url)

const pools = new Map<string, ConnectionPool>()

/** Returns the connection pool for an engine. All clients share it, so they all talk to the same engine. */
const findPool = (other?: Endpoint): ConnectionPool => {
  const machine = describeControllerHost()
  const key = JSON.stringify(other ?? machine)
  const listOwn = () => listCandidates(machine)
  return pools.getOrInsertComputed(key, () => new ConnectionPool(other ? () => [other] : listOwn, machine.platform))
}

/**
 * Creates an engine client. It finds the engine and connects on first use; calls reject with NoEngineError if that
 * fails.
 * @param other defaults to the engine that `docker` would use, or else the first one that answers on a well-known
 * socket
 */
export const openEngine = (other?: Endpoint): Engine => {
  // Loaded on demand: dockerode loads gRPC, which takes longer than many whole commands that need no engine.
  const Client: typeof Docker = require('dockerode')
  // The socket path is a placeholder, because our pool opens the real connections.
  const options = { socketPath: 'engine', agent: findPool(other) }
  const { env } = process
  // Hide the environment from dockerode, which parses DOCKER_HOST itself and rejects some values that `docker` accepts.
  process.env = {}
  try {
    return withApiVersion(new Client(options), options.agent)
  } finally {
    process.env = env
  }
}

const poolsOfEngines = new WeakMap<Engine, ConnectionPool>()

/** dockerode wants the version when it is created, but only the first ping tells which one the engine has. */
const withApiVersion = (engine: Engine, pool: ConnectionPool): Engine => {
  const { modem } = engine
  const dial = modem.dial.bind(modem)
  modem.dial = (options, callback) => {
    const send = (): void => void dial({ ...options, path: `/v${pool.api}${options.path}` }, callback)
    if (pool.api !== undefined) send()
    else
      pool
        .find()
        .then(send)
        .catch((error: Error) => callback?.(error, null))
  }
  poolsOfEngines.set(engine, pool)
  return engine
}

/** @throws NoEngineError */
export const findEndpoint = (engine: Engine): Promise<Endpoint> => poolsOfEngines.get(engine)!.find()

/** The engine's address, for messages. Until an engine has answered, this is the first candidate. */
export const engineAddress = (): string => {
  const pool = findPool()
  return tryOr('an invalid address', () => (pool.endpoint ?? pool.listCandidates()[0]).address)
}

/** Why no engine can be used, and what to do; undefined if one answers. */
export const whyNoEngine = (): Promise<string | undefined> =>
  findPool()
    .find()
    .then(() => undefined, messageOf)

const DESCRIBE_WITHIN_MS = 120_000

const described = new WeakMap<Engine, Promise<EngineInfo>>()

/** Asks the engine about itself, once per client. @throws EnvironmentError with advice, if no engine answers */
export const describeEngine = (engine: Engine): Promise<EngineInfo> => {
  const info = described.getOrInsertComputed(engine, askAboutEngine)
  info.catch(() => described.delete(engine))
  return info
}

const askAboutEngine = async (engine: Engine): Promise<EngineInfo> => {
  // Set a timeout, because a stuck engine may still answer pings. dockerode's types lack this argument.
  const limit = [{ abortSignal: AbortSignal.timeout(DESCRIBE_WITHIN_MS) }] as unknown as []
  const [version, info] = await callEngine('ask the Docker engine for its version', () =>
    Promise.all([engine.version(...limit), engine.info(...limit) as Promise<Record<string, unknown>>]).catch(
      (error: unknown) => {
        if (toEngineFailure(error).code !== 'ABORT_ERR') throw error
        throw new Error(`no answer within ${DESCRIBE_WITHIN_MS / 1000} s; restart the engine`)
      },
    ),
  )
  return {
    version: version.Version,
    api: version.ApiVersion,
    kernel: String(info.KernelVersion),
    processor: version.Arch,
    processors: Number(info.NCPU) || 1,
    system: String(info.OperatingSystem),
    storage: String(info.Driver),
    cgroup: `v${String(info.CgroupVersion ?? '1')}`,
    host: String(info.Name),
    product: version.Components?.some(({ Name }) => Name === 'Podman Engine') ? 'Podman' : 'Docker',
    isRootless: info.Rootless === true || String(info.SecurityOptions).includes('name=rootless'),
  }
}

/** The fields that dockerode's errors may have. */
interface EngineFailure {
  readonly statusCode?: number
  readonly code?: string
  readonly json?: { readonly message?: string; readonly cause?: string }
}
const toEngineFailure = (error: unknown): EngineFailure => fieldsOf(error)

/**
 * Returns an error's HTTP status. Podman's "container state improper" becomes 409, which Docker returns in that case.
 */
const readStatus = (error: unknown): number => {
  const { statusCode = 0, json } = toEngineFailure(error)
  return json?.cause === 'container state improper' ? 409 : statusCode
}

/** Why an engine call failed, on one line. */
export const describeEngineError = (error: unknown): string => {
  const message = toEngineFailure(error).json?.message
  return whyUnreachable(error) ?? messageOf(message ?? error)
}

/** Explains a connection failure. Returns undefined if the engine was reached and returned the error itself. */
const whyUnreachable = (error: unknown): string | undefined => {
  if (error instanceof NoEngineError) return error.message
  const { code } = toEngineFailure(error)
  if (code === 'ECONNRESET' || code === 'EPIPE')
    return `the Docker engine at ${engineAddress()} broke the connection off`
  return undefined
}

/**
 * Calls the engine.
 * @param tolerate HTTP statuses that return undefined instead of throwing, such as 304 for "already started"
 * @throws EnvironmentError "cannot <what>: <why>", or the reason why no engine answers
 */
export function callEngine<T>(what: string, call: () => Promise<T>): Promise<T>
export function callEngine<T>(what: string, call: () => Promise<T>, tolerate: readonly number[]): Promise<T | undefined>
export async function callEngine<T>(
  what: string,
  call: () => Promise<T>,
  tolerate: readonly number[] = [],
): Promise<T | undefined> {
  try {
    return await call()
  } catch (error) {
    if (error instanceof EnvironmentError || error instanceof UsageError) throw error
    if (tolerate.includes(readStatus(error))) return undefined
    const unreachable = whyUnreachable(error)
    if (unreachable !== undefined) throw new EnvironmentError(unreachable)
    throw new EngineRefusal(`cannot ${what}: ${describeEngineError(error)}`)
  }
}

/** The engine has answered a call with an error. */
export class EngineRefusal extends EnvironmentError {}
