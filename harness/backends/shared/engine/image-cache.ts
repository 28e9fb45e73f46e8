/**
 * Carries built images from one CI job to the next, whose engine is empty. `SCHISM_IMAGE_CACHE` names a folder with a
 * file for each image. The file's name is a digest of the build's inputs, so a changed project never finds an old
 * image. Pulled images stay out, because their tags move.
 *
 * The pull requests of forks can read a repository's caches, and an image may hold a token or a private base image. So
 * each file is encrypted with another digest of the inputs: only those who could build the image can read it.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { createZstdCompress, createZstdDecompress } from 'node:zlib'
import { wallTime } from '../../../base/clock.ts'
import { messageOf } from '../../../base/errors.ts'
import type { BuildOptions, PreparedImage } from './build.ts'
import type { Engine } from './engine.ts'
import { labelKeys } from './labels.ts'
import { findArchitecture } from './processor.ts'
import { loadImage, writeAtomically } from './saved-images.ts'

export interface CachedBuild extends Pick<BuildOptions, 'name' | 'secrets' | 'progress' | 'signal'> {
  /** The digest that a user's image has as a label. The name of any other image is a digest of its inputs already. */
  readonly inputs?: string
}

/** The engine verifies the digests of what it loads, so the cipher needs no authentication. */
const CIPHER = 'aes-256-ctr'
const IV_BYTES = 16
const CHUNK_BYTES = 2 ** 20

export const findImageCache = (): string | undefined => process.env.SCHISM_IMAGE_CACHE || undefined

const hash = (text: string): Buffer => createHash('sha256').update(text).digest()

const restore = async (engine: Engine, { name, inputs }: CachedBuild, file: string, key: Buffer): Promise<string> => {
  const iv = await buffer(createReadStream(file, { end: IV_BYTES - 1 }))
  const encrypted = createReadStream(file, { start: IV_BYTES, highWaterMark: CHUNK_BYTES })
  const tar = createZstdDecompress({ chunkSize: CHUNK_BYTES })
  await Promise.all([pipeline(encrypted, createDecipheriv(CIPHER, key, iv), tar), loadImage(engine, tar)])
  const { Id, Config } = await engine.getImage(name).inspect()
  // Another process may have given the name to another build just before it was saved.
  if (inputs !== undefined && Config.Labels?.[labelKeys.inputs] !== inputs) throw new Error('it has other inputs')
  return Id
}

const save = (engine: Engine, { name, signal }: CachedBuild, file: string, key: Buffer): Promise<void> =>
  writeAtomically(file, async (output) => {
    const tar = await engine.getImage(name).get()
    const iv = randomBytes(IV_BYTES)
    output.write(iv)
    const compress = createZstdCompress({ chunkSize: CHUNK_BYTES })
    await pipeline(tar, compress, createCipheriv(CIPHER, key, iv), output, { signal })
  })

/** Loads an image from the cache, or else builds and saves it. A cache that does not work costs only time. */
export const restoreOrBuild = async (
  engine: Engine,
  cached: CachedBuild,
  build: () => Promise<PreparedImage>,
): Promise<PreparedImage> => {
  const folder = findImageCache()
  if (folder === undefined) return build()
  const { name, inputs, secrets, progress, signal } = cached
  const key = hash(JSON.stringify([name, await findArchitecture(engine), inputs, secrets]))
  const file = join(folder, `${hash(key.toString('hex')).toString('hex')}.image`)
  const report = (text: string): void => progress?.(`image ${name}: ${text}`, 'build')
  if (existsSync(file))
    try {
      report('loading from the cache')
      const id = await restore(engine, cached, file, key)
      // The action drops the files that a job has not used.
      await utimes(file, wallTime(), wallTime())
      return { name, id }
    } catch (error) {
      signal.throwIfAborted()
      report(`cannot be loaded: ${messageOf(error)}`)
    }
  const built = await build()
  await save(engine, cached, file, key).catch((error) => report(`cannot be cached: ${messageOf(error)}`))
  return built
}
