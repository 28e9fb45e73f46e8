/**
 * Saves images as files. Debian's sid offers only the newest version of a package, so an image with an older one cannot
 * be built again. The files survive `docker system prune`, and can be copied to another machine or into the cache of a
 * CI job.
 */
import { createReadStream, createWriteStream, existsSync } from 'node:fs'
import { mkdir, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { cacheFolder } from '../../../base/cache-folder.ts'
import { callEngine, type Engine } from './engine.ts'
import { awaitProgressStream } from './progress-stream.ts'

const fileOf = (image: string): string => join(cacheFolder('images'), `${image.replaceAll(/[/:]/g, '-')}.tar`)

/** Saves an image and returns the path of the file. Leaves no partial file. @throws if the file cannot be written */
export const saveImage = async (engine: Engine, image: string): Promise<string> => {
  const file = fileOf(image)
  const partial = `${file}.${process.pid}`
  await mkdir(dirname(file), { recursive: true })
  try {
    await pipeline(await engine.getImage(image).get(), createWriteStream(partial))
    await rename(partial, file)
    return file
  } finally {
    await rm(partial, { force: true })
  }
}

/** Loads a saved image into the engine, if there is one. @throws EnvironmentError if the file is damaged */
export const restoreImage = async (engine: Engine, image: string): Promise<void> => {
  const file = fileOf(image)
  if (!existsSync(file)) return
  await callEngine(`load ${file}`, async () =>
    awaitProgressStream(engine, await engine.loadImage(createReadStream(file))),
  )
}
