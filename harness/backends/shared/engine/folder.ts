/**
 * Builds an image from a user's folder. A `# syntax=…` line names a parser that would have to be pulled from a
 * registry. To avoid that, we first try the built-in parser, then the built-in parser with newer syntax translated
 * (dialect.ts), and only then the named parser.
 */

import { mkdirSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { decodeText } from '../../../../results/utf8.ts'
import { EnvironmentError, messageOf } from '../../../base/errors.ts'
import { withTempFolder } from '../../../base/temp-folder.ts'
import type { ImageBuild } from '../../../plugin/container.ts'
import { ensureBaseImage } from './base-image.ts'
import { type BuildOptions, buildImage, type PreparedImage } from './build.ts'
import { type BuildInputs, digestInputs } from './build-inputs.ts'
import { findClient } from './client.ts'
import { surveyContext } from './context.ts'
import { HERE_DOCUMENTS, translateDockerfile, withoutSyntaxLine } from './dialect.ts'
import { computeImageTag, listBaseReleases } from './dockerfile.ts'
import { callEngine, describeEngine, type Engine } from './engine.ts'
import { restoreOrBuild } from './image-cache.ts'
import { labelKeys } from './labels.ts'
import { replaceSources } from './sources.ts'

/** The images among its further contexts have been prepared, and are given as `docker-image://NAME`. */
export type FolderBuild = Omit<ImageBuild, 'contexts'> & { readonly contexts?: Readonly<Record<string, string>> }
type Naming = Pick<BuildOptions, 'name' | 'progress' | 'signal'>

export const IMAGE_CONTEXT = 'docker-image://'

/**
 * Builds an image, unless the engine has one of that name with the same inputs.
 * @throws EnvironmentError with the builder's error output
 */
export const buildFolder = async (engine: Engine, build: FolderBuild, naming: Naming): Promise<PreparedImage> => {
  const { folder, args, target, hosts, platform, secrets, contexts = {} } = build
  const { name, progress = () => {}, signal } = naming
  const dockerfile = build.text ?? decodeText(await readFile(resolve(folder, build.dockerfile)))
  const named = [...Object.values(contexts), ...Object.values(args)].map(
    (one) => `FROM ${one.replace(IMAGE_CONTEXT, '')}`,
  )
  for (const release of listBaseReleases([dockerfile, ...named].join('\n')))
    await ensureBaseImage(engine, release, progress, signal)
  const ignore = await readIgnoreFile(folder, build.text === undefined ? build.dockerfile : undefined)
  const survey = surveyContext(folder, ignore)
  const settings = { args, ...(target && { target }), ...(hosts && { hosts }), ...(platform && { platform }) }
  const inputs = { ...settings, dockerfile, ignore, files: survey.digest, contexts: await describeContexts(contexts) }
  const digest = await digestInputs(engine, inputs, signal)
  const known = await callEngine(`inspect image ${name}`, () => engine.getImage(name).inspect(), [404])
  if (digest !== undefined && known?.Config.Labels?.[labelKeys.inputs] === digest) return { name, id: known.Id }
  const buildAnew = (): Promise<PreparedImage> => {
    progress(`image ${name}: building from ${folder}`, 'build')
    // An image inherits the labels of its base, so each one is set, if only to nothing.
    const labels = { [labelKeys.folder]: folder, [labelKeys.host]: hostname(), [labelKeys.inputs]: digest ?? '' }
    return buildInAnyDialect(dockerfile, async (text, more) => {
      const all = { ...contexts, ...more }
      const isNative = Object.keys(all).length === 0 || (await hasNamedContexts(engine))
      const content = isNative ? text : replaceSources(text, args, await buildContextImages(engine, all, naming))
      const options = { ...naming, ...settings, secrets, labels, contexts: isNative ? all : {} }
      const isOriginal = build.text === undefined && content === withoutSyntaxLine(dockerfile)
      const original = isOriginal ? resolve(folder, build.dockerfile) : undefined
      return buildImage(engine, { folder, dockerfile: content, original, ignore: survey.ignore }, options)
    })
  }
  return digest === undefined ? buildAnew() : restoreOrBuild(engine, { ...naming, inputs: digest, secrets }, buildAnew)
}

/** Reads `<Dockerfile>.dockerignore`, or else the folder's `.dockerignore`. */
const readIgnoreFile = async (folder: string, dockerfile?: string): Promise<string> => {
  const read = (name: string) => readFile(resolve(folder, name)).then(decodeText, () => undefined)
  const own = dockerfile === undefined ? undefined : await read(`${dockerfile}.dockerignore`)
  return own ?? (await read('.dockerignore')) ?? ''
}

const describeContexts = async (contexts: Readonly<Record<string, string>>): Promise<BuildInputs['contexts']> => {
  const describe = async (source: string): Promise<BuildInputs['contexts'][string]> =>
    source.startsWith(IMAGE_CONTEXT)
      ? { image: source.slice(IMAGE_CONTEXT.length) }
      : { files: isAbsolute(source) ? surveyContext(source, await readIgnoreFile(source)).digest : undefined }
  return Object.fromEntries(
    await Promise.all(Object.entries(contexts).map(async ([name, source]) => [name, await describe(source)])),
  )
}

/** Docker 20.10, with API 1.41, has no `--build-context`. Podman's does not read the context's `.dockerignore`. */
const hasNamedContexts = async (engine: Engine): Promise<boolean> =>
  (await findClient(engine)).builder === 'buildx' && (await describeEngine(engine)).api !== '1.41'

/** For a builder without named contexts, makes an image of each. @returns their names */
const buildContextImages = async (
  engine: Engine,
  contexts: Readonly<Record<string, string>>,
  naming: Naming,
): Promise<Record<string, string>> => {
  const images: Record<string, string> = {}
  for (const [name, source] of Object.entries(contexts))
    if (source.startsWith(IMAGE_CONTEXT)) images[name] = source.slice(IMAGE_CONTEXT.length)
    else if (isAbsolute(source)) {
      const build = { folder: source, dockerfile: '', text: 'FROM scratch\nCOPY . /\n', args: {} }
      images[name] = computeImageTag('context', name, naming.name)
      await buildFolder(engine, build, { ...naming, name: images[name] })
    } else
      throw new EnvironmentError(`context ${name}: ${source} needs Docker 23 or later, with buildx`, 'build-failed')
  return images
}

/** @param build gets a text of the Dockerfile, and the further contexts that it needs */
const buildInAnyDialect = async (
  written: string,
  build: (text: string, contexts?: Readonly<Record<string, string>>) => Promise<PreparedImage>,
): Promise<PreparedImage> => {
  const plain = withoutSyntaxLine(written)
  const translate = (): Promise<PreparedImage> =>
    withTempFolder((folder) => {
      const { text, files } = translateDockerfile(plain)
      for (const [path, content] of Object.entries(files)) {
        mkdirSync(dirname(join(folder, path)))
        writeFileSync(join(folder, path), content)
      }
      return build(text, Object.keys(files).length === 0 ? {} : { [HERE_DOCUMENTS]: folder })
    })
  try {
    return await build(plain).catch(onSyntaxError(translate))
  } catch (problem) {
    if (plain === written) throw problem
    return onSyntaxError(() =>
      build(written).catch((error: unknown) => {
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
    if (!(error instanceof EnvironmentError && isSyntax)) throw error
    return next()
  }
