/**
 * Builds an image from a user's folder with the engine's BuildKit. A `# syntax=…` line names a parser that would have
 * to be pulled from a registry. To avoid that, we first try the built-in parser, then the built-in parser with newer
 * syntax translated (dialect.ts), and only then the named parser.
 */

import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { isAbsolute, relative, resolve, sep } from 'node:path'
import { decodeText } from '../../../../results/utf8.ts'
import { EnvironmentError, messageOf } from '../../../base/errors.ts'
import type { ImageBuild } from '../../../plugin/container.ts'
import { ensureBaseImage } from './base-image.ts'
import { type BuildOptions, buildImage, type PreparedImage } from './build.ts'
import { packContext } from './context.ts'
import { translateDockerfile, withoutSyntaxLine } from './dialect.ts'
import { listBaseReleases } from './dockerfile.ts'
import type { Engine } from './engine.ts'
import { labelKeys } from './labels.ts'

/** The Dockerfile's name in the build context, if it is outside the folder or given as text. */
const OWN_DOCKERFILE = '.schism.dockerfile'

/**
 * Builds an image from a folder, serving its secrets meanwhile.
 * @throws EnvironmentError with the builder's error output
 */
export const buildFolder = async (
  engine: Engine,
  build: ImageBuild,
  naming: Pick<BuildOptions, 'name' | 'progress' | 'signal'>,
): Promise<PreparedImage> => {
  // Loaded on demand: gRPC is slow to start.
  const { openSession } = await import('./session.ts')
  const session = await openSession(engine, build.secrets)
  try {
    return await buildIn(engine, build, { ...naming, session: session?.id })
  } finally {
    session?.close()
  }
}

const buildIn = async (
  engine: Engine,
  { folder, dockerfile, text, args, target, hosts }: ImageBuild,
  naming: Pick<BuildOptions, 'name' | 'progress' | 'signal' | 'session'>,
): Promise<PreparedImage> => {
  const path = relative(folder, resolve(folder, dockerfile))
  const isInside = text === undefined && !path.startsWith('..') && !isAbsolute(path)
  const dockerfilePath = isInside ? path.replaceAll(sep, '/') : OWN_DOCKERFILE
  const written = text ?? decodeText(await readFile(resolve(folder, dockerfile)))
  for (const release of listBaseReleases(written))
    await ensureBaseImage(engine, release, naming.progress ?? (() => {}), naming.signal)
  const buildWith = (content: string, more: Readonly<Record<string, string>> = {}) =>
    buildImage(
      engine,
      packContext(folder, {
        dockerfile: dockerfilePath,
        files: { ...more, [dockerfilePath]: content },
      }),
      {
        ...naming,
        args,
        target,
        hosts,
        dockerfile: dockerfilePath,
        buildKit: true,
        labels: { [labelKeys.folder]: folder, [labelKeys.host]: hostname() },
      },
    )
  const plain = withoutSyntaxLine(written)
  const translate = async () => {
    const { text: content, files } = translateDockerfile(plain)
    return buildWith(content, files)
  }
  try {
    return await buildWith(plain).catch(onSyntaxError(translate))
  } catch (problem) {
    if (plain === written) throw problem
    return onSyntaxError(() =>
      buildWith(written).catch((error: unknown) => {
        // The named parser could not be pulled, so report the earlier syntax error.
        throw /\/manifests\//.test(messageOf(error)) ? problem : error
      }),
    )(problem)
  }
}

/** Falls back to `next` if the builder did not understand the Dockerfile. Other build errors are rethrown. */
const onSyntaxError =
  <T>(next: () => Promise<T>) =>
  (error: unknown): Promise<T> => {
    const isSyntax = /parse error|unknown (flag|instruction)|here-document/i.test(messageOf(error))
    if (error instanceof EnvironmentError && !isSyntax) throw error
    return next()
  }
