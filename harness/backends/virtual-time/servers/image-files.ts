/** Copies the files of a container image into the cache. Nothing of the image runs meanwhile. */

import { hash } from 'node:crypto'
import {
  chmodSync,
  createReadStream,
  linkSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { extract, type Header } from 'tar-stream'
import { isInside, linkFolder } from '../../../../results/platform.ts'
import { computeDigest } from '../../../base/digest.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import type { Member } from '../../../plugin/members.ts'
import type { System } from '../../../plugin/system.ts'
import type { ClusterRequest } from '../../cluster.ts'
import { chooseImageSources } from '../../shared/engine/processor.ts'
import { connectToController, isInJobContainer } from '../in-engine/controller.ts'
import { ensureCacheEntry, pinCacheEntry, type WaitOptions } from './cache.ts'
import { type InspectedImage, prepareInEngine, readFromEngine } from './image-source.ts'

export interface ImageFiles extends Omit<InspectedImage, 'layers'> {
  readonly folder: string
  /** Of its files, without their times. Unlike the ID, it stays the same when another engine builds the image. */
  readonly digest: string
}

/** All files get this time, so that two builds of an image look the same; s. */
const FILE_TIME = 1_700_000_000

const processor = process.arch === 'x64' ? 'amd64' : process.arch

/** All runs of one command test the same images, even if their sources change meanwhile. */
const preparedImages = new WeakMap<System, Map<string, InspectedImage>>()

/** Builds or pulls the image of each member, and copies its files. @throws EnvironmentError */
export const ensureImageFiles = async (
  request: ClusterRequest,
  members: readonly Member[],
): Promise<readonly ImageFiles[]> => {
  const { system, systemName: label, signal } = request
  const known = preparedImages.getOrInsertComputed(system, () => new Map())
  const all: ImageFiles[] = []
  for (const source of chooseImageSources(request, members, processor).ofMembers) {
    const key = JSON.stringify(source)
    const wanted = { label, source, processor }
    const image =
      known.get(key) ??
      (await (isInJobContainer()
        ? connectToController().call('prepareImage', wanted, signal)
        : prepareInEngine(wanted, request)))
    known.set(key, image)
    all.push(await ensureCopy(image, request))
  }
  return all
}

const ensureCopy = async (inspected: InspectedImage, waiting: WaitOptions): Promise<ImageFiles> => {
  const { layers, ...image } = inspected
  // The images of two systems often differ only in a label, and then share one copy.
  const name = `image-${computeDigest(JSON.stringify(layers))}`
  pinCacheEntry(name)
  const entry = await ensureCacheEntry(name, waiting, async (into, signal) => {
    waiting.progress(`image ${image.name}: copying its files`, 'build')
    chmodSync(into, 0o700)
    const save = async (tar: NodeJS.ReadableStream) =>
      writeFileSync(join(into, 'digest'), await unpack(tar, join(realpathSync.native(into), 'root'), signal))
    if (!isInJobContainer()) return readFromEngine(image, save)
    const file = await connectToController().call('copyImage', image.id, signal)
    await save(createReadStream(file)).finally(() => rmSync(file))
  })
  return { ...image, folder: join(entry, 'root'), digest: readFileSync(join(entry, 'digest'), 'utf8') }
}

/** What package managers write about their own work. It has the date of the build, and no server reads it. */
const BUILD_RECORDS =
  /(?:^|\/)(?:var\/log\/(?:apt\/|dpkg\.log$|alternatives\.log$|apk\.log$)|var\/cache\/ldconfig\/|\.npm\/_(?:logs|cacache\/index-v5)\/)/

/**
 * All files belong to the current user, who may read and change them. Devices and set-user-ID bits are dropped.
 * @returns the digest of the files
 */
const unpack = async (tar: NodeJS.ReadableStream, root: string, signal: AbortSignal): Promise<string> => {
  const described: string[] = []
  const archive = extract()
  const times = new Map<string, Date | number>([[root, FILE_TIME]])
  const save = async (): Promise<void> => {
    for await (const entry of archive) {
      const content = await buffer(entry)
      const path = createEntry(root, entry.header, content)
      const { name, type, mode, linkname } = entry.header
      if (!BUILD_RECORDS.test(name))
        described.push(JSON.stringify([name, type, mode, linkname, hash('sha256', content)]))
      // Python compiles a source again if its time has changed.
      if (path !== undefined) times.set(path, path.endsWith('.py') ? entry.header.mtime : FILE_TIME)
    }
  }
  mkdirSync(root)
  await Promise.all([pipeline(tar, archive as unknown as NodeJS.WritableStream, { signal }), save()])
  for (const [path, time] of times) lutimesSync(path, time, time)
  return computeDigest(described.toSorted().join())
}

/**
 * Returns the path of a file of the archive.
 * @throws EnvironmentError if a symbolic link or `..` would lead elsewhere
 */
const locate = (root: string, name: string): string => {
  const path = join(root, name).replace(/\/$/, '')
  if (!isInside(root, path) || realpathSync.native(dirname(path)) !== dirname(path))
    throw new EnvironmentError(`the image has a file outside its root: ${name}`)
  return path
}

const createEntry = (root: string, header: Header, content: Buffer): string | undefined => {
  const { type, name, mode, linkname } = header
  if (!['directory', 'file', 'symlink', 'link'].includes(type) || /^\.?\/?$/.test(name)) return undefined
  // The archive's reader replaces bytes that are not UTF-8, so two such names may have become the same.
  if (`${name}${type === 'link' ? linkname : ''}`.includes('\ufffd')) return undefined
  const path = locate(root, name)
  if (type === 'directory') mkdirSync(path)
  else if (type === 'file') writeFileSync(path, content, { flag: 'wx' })
  else if (type === 'symlink') linkFolder(linkname, path)
  else linkSync(locate(root, linkname), path)
  if (!lstatSync(path).isSymbolicLink()) chmodSync(path, (mode & 0o1777) | (type === 'directory' ? 0o700 : 0o600))
  return path
}
