/** Builds an image with the engine's client. If that fails, the error quotes what the builder printed about it. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { EnvironmentError } from '../../../base/errors.ts'
import { withTempFolder } from '../../../base/temp-folder.ts'
import type { PrintProgress } from '../../../plugin/packages.ts'
import { findImageId } from './base-image.ts'
import { findBuildError } from './build-log.ts'
import { type Client, findClient, runClient } from './client.ts'
import { copyContext } from './context.ts'
import type { Engine } from './engine.ts'
import { labelKeys } from './labels.ts'

export interface PreparedImage {
  readonly name: string
  readonly id: string
}

type Values = Readonly<Record<string, string>>

export interface BuildOptions {
  readonly name: string
  readonly args: Values
  readonly labels: Values
  readonly target?: string | undefined
  readonly platform?: string | undefined
  /** `name:address` lines for the hosts file during the build. */
  readonly hosts?: readonly string[] | undefined
  readonly secrets?: Values | undefined
  /** The values of `--build-context`. */
  readonly contexts?: Values | undefined
  readonly progress?: PrintProgress | undefined
  readonly signal: AbortSignal
}

export interface FolderContext {
  /** Default: an empty folder. */
  readonly folder?: string
  /** The text of the Dockerfile. */
  readonly dockerfile: string
  /** The user's file, if it has the same instructions. */
  readonly original?: string | undefined
  /** The text that takes the place of the folder's `.dockerignore`. */
  readonly ignore?: string
}

/**
 * @param context a folder, or a tar archive that has a file `Dockerfile`
 * @throws EnvironmentError with the failed step and its error output
 */
export const buildImage = async (
  engine: Engine,
  context: FolderContext | NodeJS.ReadableStream,
  options: BuildOptions,
): Promise<PreparedImage> => {
  const { name, secrets = {}, progress, signal } = options
  const { builder } = await findClient(engine)
  const { failed, output } = await withTempFolder(async (own) => {
    const flags = [...listFlags(options), ...(await writeSecrets(own, secrets))]
    const build = (source: readonly string[], input?: NodeJS.ReadableStream) =>
      runClient(engine, {
        argv: [...COMMANDS[builder], ...flags, ...source],
        env: {
          DOCKER_BUILDKIT: builder === 'classic' ? '0' : '1',
          BUILDKIT_PROGRESS: 'plain',
          // An attestation has the time of the build, and would give the same files a new ID each time.
          BUILDX_NO_DEFAULT_ATTESTATIONS: '1',
        },
        input,
        onWait: (line) => progress?.(`image ${name}: ${line.replace(/^#\d+ ([\d.]+ )?/, '') || 'building'}`, 'build'),
        signal,
      })
    if ('pipe' in context) return build(['-'], context)
    const { folder, ignore = '' } = context
    const copy = join(own, 'context')
    const buildFrom = async (from: string) => build(await writeDockerfile(own, { ...context, folder: from }, builder))
    if (folder === undefined) return buildFrom(await mkdtemp(copy))
    // The classic builder reads no other rules than those in the context.
    if (builder === 'classic') {
      if (!copyContext(folder, ignore, copy)) throw new EnvironmentError(`cannot read all of ${folder}`, 'build-failed')
      await rm(join(copy, '.dockerignore'), { force: true })
      await writeFile(join(copy, '.dockerignore'), `${ignore}\n.dockerignore\n`)
      return buildFrom(copy)
    }
    const first = await buildFrom(folder)
    const isRefused = first.failed && OPENS_IGNORED_FOLDER.test(first.output)
    return isRefused && copyContext(folder, ignore, copy) ? buildFrom(copy) : first
  })
  // If two processes build the same image on the containerd store, one of them loses the race for its name.
  if (failed && !/image ".*": already exists/.test(output))
    throw new EnvironmentError(`image ${name} does not build: ${findBuildError(output)}`, 'build-failed')
  const id = await findImageId(engine, name)
  if (id === undefined) throw new EnvironmentError(`image ${name} was built but is not there`)
  return { name, id }
}

/**
 * Before version 23, a client opens even the folders that it ignores, such as the data of a database's container. It
 * then gets a copy of the context without them.
 */
const OPENS_IGNORED_FOLDER = /error from sender: open .*: permission denied/

const COMMANDS: Readonly<Record<Client['builder'], readonly string[]>> = {
  // Another builder, such as the one that a CI job has set up, would not see the engine's images.
  buildx: ['buildx', 'build', '--builder=default', '--load'],
  buildkit: ['build'],
  // Podman's own format drops HEALTHCHECK and SHELL.
  podman: ['build', '--format=docker'],
  classic: ['build', '--force-rm'],
}

/** Without a value, the client takes that of its environment. The engine does not store these in the image. */
const PROXY_VARIABLES = ['http_proxy', 'https_proxy', 'no_proxy', 'HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY']

/** A variable would be too small for some secrets. @returns the flags that name the files */
const writeSecrets = (own: string, secrets: Values): Promise<readonly string[]> =>
  Promise.all(
    Object.entries(secrets).map(async ([id, value], nth) => {
      const file = join(own, `secret-${nth}`)
      await writeFile(file, value, { mode: 0o600 })
      return `--secret=id=${id},src=${file}`
    }),
  )

const listFlags = ({ name, args, labels, target, platform, hosts, contexts }: BuildOptions): string[] => {
  const pairs = (values: Values = {}): string[] => Object.entries(values).map((pair) => pair.join('='))
  const flags = {
    tag: [name],
    // The host's network may reach the internet even if the bridge network cannot.
    network: ['host'],
    label: pairs({ [labelKeys.image]: name, ...labels }),
    'build-arg': [...PROXY_VARIABLES.filter((one) => process.env[one] !== undefined), ...pairs(args)],
    target: [target],
    platform: [platform],
    'add-host': hosts ?? [],
    'build-context': pairs(contexts),
  }
  return Object.entries(flags).flatMap(([flag, values]) => values.flatMap((one) => (one ? `--${flag}=${one}` : [])))
}

/** Keeps the Dockerfile out of the user's folder. @returns the arguments that name it and the context */
const writeDockerfile = async (
  own: string,
  { folder, dockerfile, original, ignore = '' }: FolderContext & { readonly folder: string },
  builder: Client['builder'],
): Promise<readonly string[]> => {
  const file = join(own, 'Dockerfile')
  await writeFile(file, dockerfile)
  // An empty file would count as missing. Podman would match no rule that starts with a slash.
  await writeFile(`${file}.dockerignore`, `${ignore.replaceAll(/^([ \t]*!?)\/+(?=[^\s#!/])/gm, '$1')}\n#\n`)
  if (builder !== 'podman') return [`--file=${file}`, '--', folder]
  // Podman adds a Dockerfile from elsewhere to the context.
  return [`--file=${original ?? file}`, `--ignorefile=${file}.dockerignore`, '--', folder]
}
