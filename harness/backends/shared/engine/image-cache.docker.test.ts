/** Each build here is that of a CI job: the engine loses the image after it. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, readFileSync, statSync, truncateSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { zstdDecompressSync } from 'node:zlib'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import { digestInputs } from './build-inputs.ts'
import { openEngine } from './engine.ts'
import { buildFolder } from './folder.ts'

const engine = openEngine()

const createProject = () => {
  const token = randomUUID()
  const folder = createTestFolder({ Dockerfile: 'FROM scratch\nCOPY token /\n', token })
  const cache = createTestFolder()
  vi.stubEnv('SCHISM_IMAGE_CACHE', cache)
  onTestFinished(() => void vi.unstubAllEnvs())
  const name = `schism/own-cached:${token}`
  const build = async (secrets = {}) => {
    const lines: string[] = []
    const naming = { name, progress: (line: string) => void lines.push(line), signal: new AbortController().signal }
    const { id } = await buildFolder(engine, { folder, dockerfile: 'Dockerfile', args: {}, secrets }, naming)
    await engine.getImage(name).remove()
    const log = lines.join('\n')
    return { id, isBuilt: log.includes('building from'), log }
  }
  return { token, folder, build, listFiles: () => readdirSync(cache).map((file) => join(cache, file)) }
}

test('an unchanged project gets its image from the cache, and a changed one does not', async () => {
  const { folder, build, listFiles } = createProject()
  const { id } = await build()
  const [file] = listFiles()
  utimesSync(file!, 0, 0)
  expect(await build()).toMatchObject({ id, isBuilt: false })
  expect(statSync(file!).mtimeMs).toBeGreaterThan(0)
  writeFileSync(join(folder, 'token'), randomUUID())
  const changed = await build()
  expect(changed.isBuilt).toBe(true)
  expect(changed.id).not.toBe(id)
})

test('a job without the secrets of a build can neither read nor load its image', async () => {
  const { token, build, listFiles } = createProject()
  await build({ password: 'one' })
  const bytes = readFileSync(listFiles()[0]!)
  expect(bytes.includes(token)).toBe(false)
  expect(() => zstdDecompressSync(bytes.subarray(16))).toThrow()
  expect((await build({ password: 'two' })).isBuilt).toBe(true)
  expect((await build({ password: 'one' })).isBuilt).toBe(false)
})

test('the name of a pinned base image does not give the key to a job that may not pull it', async () => {
  createProject()
  await using registry = createServer((_, answer) => answer.writeHead(403).end()).listen(0, '127.0.0.1')
  await once(registry, 'listening')
  const dockerfile = `FROM 127.0.0.1:${(registry.address() as AddressInfo).port}/private@sha256:${'1'.repeat(64)}`
  const digest = () =>
    digestInputs(engine, { dockerfile, args: {}, ignore: '', files: '', contexts: {} }, new AbortController().signal)
  expect(await digest()).toBeUndefined()
  vi.unstubAllEnvs()
  expect(await digest()).toBeDefined()
})

test.each([
  ['empty', (file: string) => truncateSync(file)],
  ['truncated', (file: string) => truncateSync(file, statSync(file).size >> 1)],
  ['overwritten', (file: string) => writeFileSync(file, 'garbage'.repeat(100))],
])('an image whose file is %s is built and saved again', async (_, damage) => {
  const { build, listFiles } = createProject()
  await build()
  damage(listFiles()[0]!)
  expect(await build()).toMatchObject({ isBuilt: true, log: expect.stringContaining('cannot be loaded') })
  expect((await build()).isBuilt).toBe(false)
})
