/**
 * Tests building images from users' folders: newer Dockerfile syntax, reproducible images, and removal of stale ones.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createRunFolder, files } from '../../../../results/store.ts'
import { removeOldImages } from '../../docker/remove.ts'
import { ensureBaseImage, findImageId } from './base-image.ts'
import { baseImage } from './dockerfile.ts'
import { openEngine } from './engine.ts'
import { buildFolder } from './folder.ts'

const engine = openEngine()
const { signal } = new AbortController()
const folder = mkdtempSync(join(tmpdir(), 'schism-folder-'))
const name = `schism/own-folder:${process.pid}`
const build = (secrets?: Readonly<Record<string, string>>) =>
  buildFolder(
    engine,
    { folder, dockerfile: 'Dockerfile', args: {}, ...(secrets === undefined ? {} : { secrets }) },
    { name, signal },
  )

beforeAll(() => ensureBaseImage(engine, 'bookworm', () => {}, signal))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('a Dockerfile may mount caches and secrets, and have here-documents', async () => {
  // The build cache ignores the values of secrets, so each test run needs a unique step.
  const token = folder
  writeFileSync(
    join(folder, 'Dockerfile'),
    `# syntax=docker/dockerfile:1
FROM ${baseImage}
RUN --mount=type=cache,target=/cache --mount=type=secret,id=token test "$(cat /run/secrets/token)" = "${token}"
RUN <<EOF
set -e
echo hello > /hello
EOF
COPY --link --chmod=600 <<one.txt /one.txt
one
one.txt
RUN grep hello /hello && grep one /one.txt
`,
  )
  await expect(build({ token: 'somebody else' })).rejects.toThrow(/exit code 1/)
  expect((await build({ token })).name).toBe(name)
})

test('an image that copies the whole folder changes with the code, but not with the results of schism', async () => {
  writeFileSync(join(folder, 'Dockerfile'), `FROM ${baseImage}\nCOPY . /app\n`)
  const first = await build()
  const run = createRunFolder(join(folder, 'results', 'runs'), 'first')
  writeFileSync(join(run, files.run), '{}')
  expect(await build()).toEqual(first)
  writeFileSync(join(folder, 'code.js'), '1')
  expect((await build()).id).not.toBe(first.id)
})

test('an image whose folder is gone is removed, but not what a user builds on it', async () => {
  const buildOn = async (...argv: string[]) =>
    (await execa('docker', ['build', '--quiet', ...argv, '-'], { input: `FROM ${name}\nENV A=${argv.length}` })).stdout
  const own = [await buildOn(), await buildOn('--tag', `user/own:${process.pid}`)]
  rmSync(folder, { recursive: true })
  await removeOldImages(engine)
  await execa('docker', ['rmi', ...own])
  await removeOldImages(engine)
  expect(await findImageId(engine, name)).toBeUndefined()
})
