/** Copies the files of a container image into the cache. Nothing of the image runs meanwhile. */
import { randomUUID } from 'node:crypto'
import {
  chmodSync,
  linkSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { extract, type Header } from 'tar-stream'
import { isInside, linkFolder } from '../../../../results/platform.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import { removeLabelled } from '../../docker/remove.ts'
import type { PreparedImage } from '../../shared/engine/build.ts'
import { callEngine, type Engine } from '../../shared/engine/engine.ts'
import { createRunLabels, labelKeys } from '../../shared/engine/labels.ts'
import { readImageSettings } from '../../vm/snapshot.ts'
import { computeDigest, ensureCacheEntry, pinCacheEntry, type WaitOptions } from './cache.ts'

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

/** @throws EnvironmentError */
export const ensureImageFiles = async (
  engine: Engine,
  image: PreparedImage,
  waiting: WaitOptions,
): Promise<ImageFiles> => {
  const name = `files-${computeDigest(image.id)}`
  pinCacheEntry(name)
  const entry = await ensureCacheEntry(name, waiting, async (into, signal) => {
    waiting.progress(`image ${image.name}: copying its files`)
    chmodSync(into, 0o700)
    const settings = await readImageSettings(engine, image)
    writeFileSync(join(into, 'settings.json'), JSON.stringify(settings))
    const runId = `${name}-${randomUUID()}`
    await callEngine(`copy the files of ${image.name}`, async () => {
      const source = await engine.createContainer({
        Image: image.id,
        Cmd: ['true'],
        Labels: { ...createRunLabels(runId) },
        NetworkDisabled: true,
      })
      await unpack(await source.export(), join(realpathSync(into), 'root'), signal)
    }).finally(() => removeLabelled(engine, (labels) => labels[labelKeys.run] === runId))
  })
  const settings = JSON.parse(readFileSync(join(entry, 'settings.json'), 'utf8'))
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
  const path = locate(root, name)
  if (type === 'directory') mkdirSync(path)
  else if (type === 'file') writeFileSync(path, content, { flag: 'wx' })
  else if (type === 'symlink') linkFolder(linkname, path)
  else linkSync(locate(root, linkname), path)
  if (!lstatSync(path).isSymbolicLink())
    chmodSync(path, (mode & 0o1777) | (type === 'directory' ? 0o700 : 0o600))
  return path
}
