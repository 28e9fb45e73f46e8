/** Builds an image through the engine. If that fails, the error quotes what the builder printed about it. */

import { printableLine } from '../../../../results/report/text.ts'
import { EnvironmentError, messageOf } from '../../../base/errors.ts'
import { sanitizeText } from '../../../base/foreign-text.ts'
import type { PrintProgress } from '../../../plugin/packages.ts'
import { findImageId } from './base-image.ts'
import { findBuildError } from './build-log.ts'
import type { Engine } from './engine.ts'
import { labelKeys } from './labels.ts'
import { listRunningSteps, parseBuildKitOutput } from './protobuf.ts'
import { awaitProgressStream, type ProgressEvent } from './pull.ts'

export interface PreparedImage {
  readonly name: string
  readonly id: string
}

export interface BuildOptions {
  readonly name: string
  readonly args: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
  readonly dockerfile?: string
  readonly target?: string | undefined
  /** `name:address` lines for the hosts file during the build. */
  readonly hosts?: readonly string[] | undefined
  /** Builds with BuildKit, as docker compose does. */
  readonly buildKit?: true
  /** The session through which BuildKit requests secrets. */
  readonly session?: string | undefined
  readonly progress?: PrintProgress | undefined
  readonly signal: AbortSignal
}

/** How often a build says what it does. One that the engine has cached says nothing. */
const PROGRESS_MS = 5000

/**
 * Builds an image with the engine.
 * @param context the build context, as a tar archive
 * @throws EnvironmentError with the failed step and its error output
 */
export const buildImage = async (
  engine: Engine,
  context: NodeJS.ReadableStream,
  options: BuildOptions,
): Promise<PreparedImage> => {
  const { name, args, labels, dockerfile, target, hosts, buildKit, session, signal } = options
  const output: string[] = []
  let step = ''
  const keep = ({ stream = '', error = '', aux }: ProgressEvent): void => {
    const status = typeof aux === 'string' ? aux : ''
    output.push(stream, parseBuildKitOutput(status), error)
    step = listRunningSteps(status).at(-1) ?? /^Step \d+\/\d+ : .*/.exec(stream)?.[0] ?? step
  }
  const printStep = (): void => {
    const printed = output
      .slice(-20)
      .join('')
      .trim()
      .split(/[\r\n]/)
      .at(-1)
    const parts = [step || 'sending its files', printed].filter(Boolean)
    options.progress?.(
      `image ${name}: ${parts.map((part) => printableLine(sanitizeText(part!), 70)).join(': ')}`,
      'build',
    )
  }
  const timer = setInterval(printStep, PROGRESS_MS)
  try {
    const stream = await engine.buildImage(context, {
      t: name,
      // Build on the host's network, which may reach the internet even if the bridge network cannot.
      networkmode: 'host',
      forcerm: true,
      labels: { [labelKeys.image]: name, ...labels },
      buildargs: { ...proxySettings(), ...args },
      ...(dockerfile === undefined ? {} : { dockerfile }),
      ...(target === undefined ? {} : { target }),
      ...(hosts === undefined ? {} : { extrahosts: hosts.join(',') }),
      // Pass a number: for the string '2', dockerode would open its own session, which has no secrets.
      ...(buildKit === undefined ? {} : { version: 2 as unknown as '2' }),
      ...(session === undefined ? {} : { session }),
      abortSignal: signal,
    })
    await awaitProgressStream(engine, stream, keep)
  } catch (error) {
    signal.throwIfAborted()
    const why = findBuildError(output.join('')) ?? messageOf(error)
    throw new EnvironmentError(`image ${name} does not build: ${why}`, 'build-failed')
  } finally {
    clearInterval(timer)
  }
  const id = await findImageId(engine, name)
  if (id === undefined) throw new EnvironmentError(`image ${name} was built but is not there`)
  return { name, id }
}

/** This process's proxy variables, as build arguments. The engine does not store them in the image. */
const proxySettings = (): Record<string, string> =>
  Object.fromEntries(
    ['http_proxy', 'https_proxy', 'no_proxy', 'HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY'].flatMap((name) =>
      process.env[name] === undefined ? [] : [[name, process.env[name]]],
    ),
  )
