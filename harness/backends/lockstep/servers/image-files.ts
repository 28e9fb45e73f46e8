/** Copies the files of a container image into the cache. Nothing of the image runs meanwhile. */

import {
  chmodSync,
  linkSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  realpathSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { extract, type Header } from 'tar-stream'
import { isInside, linkFolder } from '../../../../results/platform.ts'
import { computeDigest } from '../../../base/digest.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import type { System } from '../../../plugin/system.ts'
import type { PreparedImage } from '../../shared/engine/build.ts'
import { callEngine, type Engine } from '../../shared/engine/engine.ts'
import { prepareImages, type RunImages } from '../../shared/engine/images.ts'
import { withScratchContainer } from '../../shared/engine/scratch-container.ts'
import { ensureCacheEntry, pinCacheEntry, type WaitOptions } from './cache.ts'

export interface ImageFiles extends PreparedImage {
  readonly folder: string
  readonly settings: {
    readonly Env?: readonly string[]
    readonly Entrypoint?: readonly string[]
    readonly Cmd?: readonly string[]
    readonly User?: string
    readonly WorkingDir?: string
    readonly Volumes?: object
    readonly Healthcheck?: { readonly Test?: readonly string[] }
  }
}

/** All files get this time, so that two builds of an image look the same; s. */
const FILE_TIME = 1_700_000_000

const preparedImages = new WeakMap<System, Map<string, RunImages>>()

/** Caches `prepareImages`, so that all runs of one command test the same images, even if their sources change meanwhile. */
export const prepareImagesOnce: typeof prepareImages = async (engine, request, members) => {
  const { system, version, image, needs } = request
  const known = preparedImages.get(system) ?? new Map<string, RunImages>()
  preparedImages.set(system, known)
  const key = JSON.stringify([members, version, image, needs])
  if (!known.has(key)) known.set(key, await prepareImages(engine, request, members))
  return known.get(key)!
}

/** Reads an image's layers, and the settings that affect its containers. Empty ones are dropped, because engines write them differently. */
const inspectImage = async (engine: Engine, { id, name }: PreparedImage) => {
  const { Config, RootFS } = await callEngine(`inspect ${name}`, () =>
    engine.getImage(id).inspect(),
  )
  const names = ['Env', 'Entrypoint', 'Cmd', 'User', 'WorkingDir', 'Volumes', 'Healthcheck']
  const settings = Object.fromEntries(names.map((one) => [one, Object(Config)[one] || undefined]))
  return { layers: RootFS?.Layers ?? id, settings }
}

/** Each run asks again, and an image never changes. */
const inspected = new Map<string, Awaited<ReturnType<typeof inspectImage>>>()

/** @throws EnvironmentError */
export const ensureImageFiles = async (
  engine: Engine,
  image: PreparedImage,
  waiting: WaitOptions,
): Promise<ImageFiles> => {
  if (!inspected.has(image.id)) inspected.set(image.id, await inspectImage(engine, image))
  const { layers, settings } = inspected.get(image.id)!
  // The images of two systems often differ only in a label, and then share one copy.
  const name = `files-${computeDigest(JSON.stringify(layers))}`
  pinCacheEntry(name)
  const entry = await ensureCacheEntry(name, waiting, async (into, signal) => {
    waiting.progress(`image ${image.name}: copying its files`)
    chmodSync(into, 0o700)
    const options = { Image: image.id, Cmd: ['true'] }
    await withScratchContainer(engine, `copy the files of ${image.name}`, options, async (source) =>
      unpack(await source.export(), join(realpathSync(into), 'root'), signal),
    )
  })
  return { ...image, folder: join(entry, 'root'), settings }
}

/** All files belong to the current user, who may read and change them. Devices and set-user-ID bits are dropped. */
const unpack = async (tar: NodeJS.ReadableStream, root: string, signal: AbortSignal) => {
  const archive = extract()
  const times = new Map<string, Date | number>([[root, FILE_TIME]])
  const save = async (): Promise<void> => {
    for await (const entry of archive) {
      const path = createEntry(root, entry.header, await buffer(entry))
      // Python compiles a source again if its time has changed.
      if (path !== undefined) times.set(path, path.endsWith('.py') ? entry.header.mtime : FILE_TIME)
    }
  }
  mkdirSync(root)
  await Promise.all([
    pipeline(tar, archive as unknown as NodeJS.WritableStream, { signal }),
    save(),
  ])
  for (const [path, time] of times) lutimesSync(path, time, time)
}

/** Returns the path of a file of the archive. @throws EnvironmentError if a symbolic link or `..` would lead elsewhere */
const locate = (root: string, name: string): string => {
  const path = join(root, name).replace(/\/$/, '')
  if (!isInside(root, path) || realpathSync(dirname(path)) !== dirname(path))
    throw new EnvironmentError(`the image has a file outside its root: ${name}`)
  return path
}

const createEntry = (root: string, header: Header, content: Buffer): string | undefined => {
  const { type, name, mode, linkname } = header
  if (!['directory', 'file', 'symlink', 'link'].includes(type) || /^\.?\/?$/.test(name))
    return undefined
  // The archive's reader replaces bytes that are not UTF-8, so two such names may have become the same.
  if (`${name}${type === 'link' ? linkname : ''}`.includes('\ufffd')) return undefined
  const path = locate(root, name)
  if (type === 'directory') mkdirSync(path)
  else if (type === 'file') writeFileSync(path, content, { flag: 'wx' })
  else if (type === 'symlink') linkFolder(linkname, path)
  else linkSync(locate(root, linkname), path)
  if (!lstatSync(path).isSymbolicLink())
    chmodSync(path, (mode & 0o1777) | (type === 'directory' ? 0o700 : 0o600))
  return path
}
