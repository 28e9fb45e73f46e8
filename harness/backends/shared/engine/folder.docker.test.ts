/**
 * Tests building images from users' folders: newer Dockerfile syntax, reproducible images, and removal of stale ones.
 */
import { chmodSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { execa } from 'execa'
import { extract } from 'tar-stream'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { createRunFolder, files } from '../../../../results/store.ts'
import { createTestFolder, writerIn } from '../../../../results/testing/folders.ts'
import { decodeText } from '../../../../results/utf8.ts'
import { pathInPackage } from '../../../base/version.ts'
import { removeOldImages } from '../../docker/remove.ts'
import { readFromEngine } from '../../virtual-time/servers/image-source.ts'
import { ensureBaseImage, findImageId } from './base-image.ts'
import { findClient } from './client.ts'
import { surveyContext } from './context.ts'
import { baseImage } from './dockerfile.ts'
import { openEngine } from './engine.ts'
import { buildFolder } from './folder.ts'
import { prepareImage } from './images.ts'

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

/** Builds a folder in a process of its own, which may have other rights or another client. */
const script = `const [{ buildFolder }, { openEngine }] = await Promise.all([import('./folder.js'), import('./engine.js')])
  const build = { folder: process.argv[1], dockerfile: 'Dockerfile', args: {} }
  await buildFolder(openEngine(), build, { name: process.argv[2], signal: new AbortController().signal })`
const cwd = pathInPackage('dist/packed/harness/backends/shared/engine')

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

/** Builds an image in a new folder, and reads its files. `lines` has the progress of all builds. */
const createProject = (tree) => {
  const [root, lines] = [createTestFolder(tree), []]
  const request = { progress: (line) => lines.push(line), signal }
  const make = async (more = {}) => {
    const build = { folder: root, dockerfile: 'Dockerfile', args: {}, ...more }
    const image = await prepareImage(engine, 'folder', { build }, request)
    onTestFinished(() => execa('docker', ['rmi', image.id], { reject: false }).then(() => {}))
    const found = {}
    await readFromEngine(image, async (tar) => {
      for await (const entry of tar.pipe(extract())) found[entry.header.name] = await text(entry)
    })
    return found
  }
  return {
    root,
    write: writerIn(root),
    make,
    countBuilds: () => lines.filter((one) => /building from/.test(one)).length,
  }
}

test('a project is built again only after a change of a file, a setting or its base image', async () => {
  const base = `user/base:${process.pid}`
  const tagBase = (value) => execa('docker', ['build', '--tag', base, '-'], { input: `FROM scratch\nENV A=${value}` })
  onTestFinished(() => execa('docker', ['rmi', base]).then(() => {}))
  await tagBase(1)
  const { root, write, make, countBuilds } = createProject({ Dockerfile: `FROM ${base}\nCOPY . /app`, a: '1' })
  createRunFolder(join(root, 'results', 'runs'), 'first')
  expect(Object.keys(await make()).filter((one) => one.startsWith('app/'))).toEqual(['app/', 'app/Dockerfile', 'app/a'])
  write('a', '1')
  await make()
  expect(countBuilds()).toBe(1)
  write('a', '2')
  expect((await make())['app/a']).toBe('2')
  await tagBase(2)
  await make()
  await make({ hosts: ['a:10.0.0.1'] })
  expect(countBuilds()).toBe(4)
})

test.each([
  '\ufeff*.log\r\n  b/  \r\n!b/c/*.txt\n# a.txt\n /d/../A.TXT',
  '**\n!**/*.txt\nb/**/c.txt\n![a-b].log\n!./d/',
  'b\n!b/c\nb/c/c.log\n?.tx[!t]\n[^a].log\nd/*/\na+.txt\n(a).txt\n{a,b}.txt\n**c.txt',
])('each file that Docker reads under the rules %j counts for the digest', async (rules) => {
  const names = ['', 'b/', 'b/c/', 'd/', 'd/.e/'].flatMap((at) =>
    ['a.txt', 'a.log', 'c.txt', 'c.log'].map((one) => at + one),
  )
  const tree = { ...Object.fromEntries(names.map((one) => [one, 'x'])), '.dockerignore': rules }
  const { root, write, make } = createProject(tree)
  const found = await make({ text: 'FROM scratch\nCOPY . /' })
  const digest = () => surveyContext(root, decodeText(Buffer.from(rules))).digest
  const counted = names.filter((one) => {
    const before = digest()
    write(one, 'y')
    return digest() !== before
  })
  const read = names.filter((one) => one in found)
  expect([read.length > 0, read.length < names.length]).toEqual([true, true])
  expect(counted).toEqual(expect.arrayContaining(read))
})

test('further contexts are folders, images and other builds, and a change in one is seen', async () => {
  const library = createTestFolder({ a: 'library', hidden: '', '.dockerignore': 'hidden' })
  const other = { build: { folder: library, dockerfile: '', text: 'FROM scratch\nCOPY a /b', args: {} } }
  const contexts = { library, other, 'alpine:3': `docker-image://${baseImage}` }
  const { make } = createProject({
    Dockerfile:
      'FROM alpine:3 AS tools\nFROM other\nCOPY --from=library . /lib/\nCOPY --from=tools /etc/debian_version /',
  })
  const found = await make({ contexts })
  expect(found).toMatchObject({ b: 'library', 'lib/a': 'library', debian_version: expect.stringMatching(/^12/) })
  expect(found).not.toHaveProperty('lib/hidden')
  writerIn(library)('a', 'changed')
  expect(await make({ contexts })).toMatchObject({ b: 'changed', 'lib/a': 'changed' })
})

test.each([
  ['COPY missing /', /does not build: .*"\/?missing":? not found/],
  ['RUN echo "error: first" >&2; seq 50; exit 3', /does not build: error: first \(".*" failed with exit code 3\)$/],
  ['WRONG x', /does not build: [^;]*unknown instruction: WRONG/],
])('the error of %j has its reason', async (step, message) => {
  await expect(createProject({ Dockerfile: `FROM ${baseImage}\n${step}` }).make()).rejects.toThrow(message)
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

test.skipIf(process.getuid?.() !== 0)(
  'a folder of another user breaks only a build that does not ignore it',
  async () => {
    const tree = {
      Dockerfile: 'FROM scratch\nCOPY . /',
      'src/a': '1',
      'pgdata/file': '',
      'data/pg/file': '',
      'data/keep': '',
    }
    const { root, write } = createProject({ ...tree, '.dockerignore': 'pgdata\ndata\n!data/keep' })
    chmodSync(join(root, 'src/a'), 0o751)
    symlinkSync('a', join(root, 'src/link'))
    await execa('chown', ['-R', '999', 'pgdata', 'data/pg'], { cwd: root })
    await execa('chmod', ['700', 'pgdata', 'data/pg'], { cwd: root })
    const asUser = ['--bounding-set=-dac_override,-dac_read_search', '--inh-caps=-all']
    const make = () => execa('setpriv', [...asUser, 'node', '--input-type=module', '-e', script, root, name], { cwd })
    await make()
    const found = []
    await readFromEngine({ name, id: await findImageId(engine, name) }, async (tar) => {
      for await (const entry of tar.pipe(extract())) {
        const { name, mode, linkname } = entry.header
        if (/src\/.|data\/./.test(name)) found.push([name, linkname ?? mode & 0o777])
        entry.resume()
      }
    })
    expect(found).toEqual([
      ['data/keep', 0o644],
      ['src/a', 0o751],
      ['src/link', 'a'],
    ])
    write('.dockerignore', 'data')
    await expect(make()).rejects.toThrow(/pgdata: permission denied/)
  },
)

test('a secret may be as large as a bundle of certificates', async () => {
  const { make } = createProject({
    Dockerfile: `FROM ${baseImage} AS a\nRUN --mount=type=secret,id=ca wc -c </run/secrets/ca >/size\nFROM scratch\nCOPY --from=a /size /`,
  })
  expect((await make({ secrets: { ca: 'x'.repeat(300_000) } })).size).toBe('300000\n')
})

test("the classic builder gets neither schism's results nor what the Dockerfile's own rules ignore", async () => {
  const { program } = await findClient(engine)
  // Without buildx, a client of version 23 or later has no BuildKit.
  const docker = `#!/bin/sh\ncase $1 in --version) echo 'Docker version 28' ;; buildx) exit 1 ;; *) exec ${program} "$@" ;; esac`
  const tools = createTestFolder({ docker })
  chmodSync(join(tools, 'docker'), 0o755)
  const root = createTestFolder({
    Dockerfile: 'FROM scratch\nCOPY . /app\nCMD ["a"]',
    'Dockerfile.dockerignore': 'b\nDocker*',
    a: '',
    b: '',
  })
  createRunFolder(join(root, 'runs'), 'first')
  await execa(process.execPath, ['--input-type=module', '-e', script, root, name], { cwd, env: { PATH: tools } })
  const found = []
  await readFromEngine({ name, id: await findImageId(engine, name) }, async (tar) => {
    for await (const entry of tar.pipe(extract())) found.push(entry.resume().header.name)
  })
  expect(found.filter((one) => one.startsWith('app/'))).toEqual(['app/', 'app/a'])
})
