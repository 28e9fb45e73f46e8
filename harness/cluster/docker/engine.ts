/**
 * The connection to the Docker engine. Its errors become an EnvironmentError with one line: what was tried, and why it
 * failed.
 */
import { createRequire } from 'node:module'
import type Docker from 'dockerode'
import { EnvironmentError, messageOf } from '../../errors.ts'
import { pathInPackage } from '../../version.ts'

export type Engine = Docker

export interface EngineInfo {
  readonly version: string
  readonly api: string
  readonly kernel: string
  readonly system: string
  readonly storage: string
  readonly cgroup: string
}

const require = createRequire(import.meta.url)

/**
 * A client of an engine. Connects at the first call.
 * @param address absent: the engine that DOCKER_HOST names, or the default socket
 */
export const openEngine = (address?: Docker.DockerOptions): Engine => {
  // dockerode loads SSH and gRPC, which takes longer than many commands that need no engine take in all.
  const Client: typeof Docker = require('dockerode')
  try {
    return new Client(address)
  } catch (error) {
    throw new EnvironmentError(messageOf(error))
  }
}

export const engineAddress = (): string => process.env.DOCKER_HOST ?? 'unix:///var/run/docker.sock'

/** @throws EnvironmentError that says how to get an engine, if none answers */
export const describeEngine = async (engine: Engine): Promise<EngineInfo> => {
  const [version, info] = await attempt('ask the Docker engine for its version', () =>
    Promise.all([engine.version(), engine.info() as Promise<Record<string, unknown>>]),
  )
  return {
    version: version.Version,
    api: version.ApiVersion,
    kernel: String(info.KernelVersion),
    system: String(info.OperatingSystem),
    storage: String(info.Driver),
    cgroup: `v${String(info.CgroupVersion ?? '1')}`,
  }
}

/** What dockerode's errors may carry. */
interface EngineFailure {
  readonly statusCode?: number
  readonly code?: string
  readonly json?: { readonly message?: string }
}
const detailsOf = (error: unknown): EngineFailure => Object(error)

/** Why an engine call failed, on one line. */
export const reasonOf = (error: unknown): string => {
  const message = detailsOf(error).json?.message
  return whyUnreachable(error) ?? messageOf(message ?? error)
}

/** Why no engine answers, and what to do; undefined if the engine itself refused. */
const whyUnreachable = (error: unknown): string | undefined => {
  const { code = '' } = detailsOf(error)
  if (code === 'EACCES' || code === 'EPERM')
    return (
      `permission denied on ${engineAddress()}: run as root, or add your user to the group docker ` +
      '(usermod -aG docker $USER) and log in again'
    )
  if (['ENOENT', 'ECONNREFUSED', 'ENOTFOUND', 'ETIMEDOUT'].includes(code))
    return (
      `no Docker engine answers at ${engineAddress()}: ` +
      `run bash ${pathInPackage('scripts/install-docker.sh')}`
    )
  if (code === 'ECONNRESET' || code === 'EPIPE')
    return `the Docker engine at ${engineAddress()} broke the connection off`
  return undefined
}

/**
 * Calls the engine. @param tolerate HTTP statuses for which the result is undefined, such as "already so"
 * @throws EnvironmentError "cannot <what>: <why>", or why no engine answers
 */
export function attempt<T>(what: string, call: () => Promise<T>): Promise<T>
export function attempt<T>(
  what: string,
  call: () => Promise<T>,
  tolerate: readonly number[],
): Promise<T | undefined>
export async function attempt<T>(
  what: string,
  call: () => Promise<T>,
  tolerate: readonly number[] = [],
): Promise<T | undefined> {
  try {
    return await call()
  } catch (error) {
    if (error instanceof EnvironmentError) throw error
    if (tolerate.includes(detailsOf(error).statusCode ?? 0)) return undefined
    throw new EnvironmentError(whyUnreachable(error) ?? `cannot ${what}: ${reasonOf(error)}`)
  }
}
