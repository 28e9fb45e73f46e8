import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { packEntries } from './archive.ts'
import { findImageId } from './base-image.ts'
import { openEngine } from './engine.ts'
import { awaitProgressStream } from './progress-stream.ts'
import { restoreImage, saveImage } from './saved-images.ts'

test('a saved image can be restored after it was removed from the engine', async () => {
  vi.stubEnv('XDG_CACHE_HOME', mkdtempSync(join(tmpdir(), 'schism-cache-')))
  onTestFinished(() => void vi.unstubAllEnvs())
  const engine = openEngine()
  const content = packEntries([{ header: { name: 'version' }, text: '1' }])
  const [repo, tag] = ['schism/saved', String(process.pid)]
  await awaitProgressStream(engine, await engine.importImage(content, { repo, tag }))
  const name = `${repo}:${tag}`
  const id = await findImageId(engine, name)
  await saveImage(engine, name)
  await engine.getImage(name).remove()
  await restoreImage(engine, name)
  expect(await findImageId(engine, name)).toBe(id)
  await engine.getImage(name).remove()
})
