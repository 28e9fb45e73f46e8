/**
 * Virtual time in the container engine, for hosts that cannot run the supervisor.
 *
 * The controller starts a *job container* with Node, schism and the supervisor, and sends it a copy of the user's
 * project. The container's main program (`relay.ts`) forks the executor's ordinary runners. A run therefore costs one
 * message in each direction, however slow the link is. The container cannot reach the engine, so it asks the controller
 * for images.
 *
 *   executor → controller (`workspace.ts`) ⇄ standard input and output ⇄ relay → runners → supervisors
 */
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import type { ImageRequest, InspectedImage } from '../servers/image-source.ts'
import { type Methods, Rpc } from '../servers/rpc.ts'
import { MESSAGE_PREFIX } from '../servers/rpc-encoding.ts'

/** The paths in a job container. */
export const containerPaths = {
  supervisor: '/opt/schism-supervisor',
  /** The value of XDG_CACHE_HOME. */
  cache: '/var/cache/job',
  /** /etc/ld.so.cache leads here, so that the container's user can add the libraries of a program. */
  loaderCache: '/var/cache/job/ld.so.cache',
  /** A volume that the job container shares with the containers that copy the files of images. */
  transfer: '/.schism-transfer',
} as const

/** The command that renews the loader's cache. Libraries in these folders take precedence over Debian's. */
export const buildLdconfigCommand = (folders: readonly string[]): readonly [string, ...string[]] => [
  '/sbin/ldconfig',
  ...['-X', '-C', containerPaths.loaderCache],
  ...folders,
]

/** A message between the executor and one of its runners. */
export interface RunnerMessage {
  readonly runner: number
  readonly packed: Uint8Array
}

export const packMessage = (runner: number, message: unknown): RunnerMessage => ({
  runner,
  packed: deflateRawSync(JSON.stringify(message), { level: 1 }),
})

export const unpackMessage = ({ packed }: RunnerMessage): never =>
  JSON.parse(inflateRawSync(packed).toString()) as never

export interface ForkRequest {
  readonly runner: number
  /** The path of its main module in schism's package, such as `harness/executor/runner-main.js`. */
  readonly module: string
  readonly cwd: string
  readonly env: Readonly<Record<string, string>>
}

/** Why virtual time does not work in a container. Each reason is a sentence without its subject. */
export interface ProbeResult {
  readonly whyNoPrograms: string | undefined
  readonly whyNoServers: string | undefined
}

export type RelayMethods = {
  tryVirtualTime(): Promise<ProbeResult>
  renewLoaderCache(folders: readonly string[]): Promise<void>
  /** Starts a runner, and returns how it has ended. An abort kills it. */
  fork(request: ForkRequest, signal: AbortSignal): Promise<string>
  send(message: RunnerMessage): void
}

export interface ShellCommand {
  /** Without a command, the shell is interactive. */
  readonly command: string | undefined
  readonly cwd: string
}

/** What a runner may ask of the controller. */
export type ControllerServices = {
  prepareImage(request: ImageRequest, signal: AbortSignal): Promise<InspectedImage>
  /** Writes the files of a prepared image into a tar file in the job container, and returns its path. */
  copyImage(id: string, signal: AbortSignal): Promise<string>
  /** Runs a shell in the job container, connected to the user's terminal, and returns its exit code. */
  runShell(shell: ShellCommand, signal: AbortSignal): Promise<number>
}

export type ControllerMethods = ControllerServices & { receive(message: RunnerMessage): void }

/** Makes and answers calls over a pair of streams. */
export const connectRpc = <Other extends Methods>(own: Methods, input: Readable, output: Writable): Rpc<Other> => {
  const rpc = new Rpc<Other>(own, (line) => void output.write(line))
  // A line may have the files of a whole run, and `Rpc` would search its beginning again for each chunk.
  createInterface({ input })
    .on('line', (line) => {
      // The engine may pass the body of the request to attach to the container, before the first message.
      const start = line.indexOf(MESSAGE_PREFIX)
      if (start >= 0) rpc.receive(`${line.slice(start)}\n`)
    })
    .on('error', () => {})
  return rpc
}
