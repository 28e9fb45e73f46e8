/**
 * Saves images as files. Debian's sid offers only the newest version of a package, so an image with an older one cannot
 * be built again. The files survive `docker system prune`, and can be copied to another machine.
 */
import { createReadStream, existsSync } from 'node:fs'
import { mkdir, open, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { cacheFolder } from '../../../base/cache-folder.ts'
import { callEngine, type Engine } from './engine.ts'
import { awaitProgressStream } from './progress-stream.ts'

const fileOf = (image: string): string => join(cacheFolder('images'), `${image.replaceAll(/[/:]/g, '-')}.tar`)

/** Leaves no partial file. */
export const writeAtomically = async (file: string, write: (output: Writable) => Promise<void>): Promise<void> => {
  const partial = `${file}.${process.pid}`
  await mkdir(dirname(file), { recursive: true })
  // Opened first, so that a failure to open rejects even if `write` is still waiting for its input.
  await using handle = await open(partial, 'w')
  try {
    await write(handle.createWriteStream())
    await rename(partial, file)
  } finally {
    await rm(partial, { force: true })
  }
}

export const loadImage = async (engine: Engine, tar: NodeJS.ReadableStream): Promise<void> =>
  awaitProgressStream(engine, await engine.loadImage(tar))

/** Saves an image and returns the path of the file. @throws if the file cannot be written */
export const saveImage = async (engine: Engine, image: string): Promise<string> => {
  const file = fileOf(image)
  await writeAtomically(file, async (output) => pipeline(await engine.getImage(image).get(), output))
  return file
}

/** Loads a saved image into the engine, if there is one. @throws EnvironmentError if the file is damaged */
export const restoreImage = async (engine: Engine, image: string): Promise<void> => {
  const file = fileOf(image)
  if (existsSync(file)) await callEngine(`load ${file}`, () => loadImage(engine, createReadStream(file)))
}
