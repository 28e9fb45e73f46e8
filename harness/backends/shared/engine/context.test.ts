/** Tests which files of a folder go into the build context. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { extract } from 'tar-stream'
import { expect, test } from 'vitest'
import { claimFolder, createRunFolder } from '../../../../results/store.ts'
import { createTestFolder, writerIn } from '../../../../results/testing/folders.ts'
import { packContext } from './context.ts'

const folder = createTestFolder()

const write = (path: string, text = path) => writerIn(folder)(path, text)

const sent = async (files: Readonly<Record<string, string>> = {}) => {
  const unpack = extract()
  packContext(folder, { dockerfile: 'Dockerfile', files }).pipe(unpack as never)
  const found: Record<string, string> = {}
  for await (const entry of unpack) {
    const chunks: Buffer[] = []
    for await (const chunk of entry) chunks.push(chunk as Buffer)
    found[entry.header.name] = entry.header.linkname ?? Buffer.concat(chunks).toString()
    expect([entry.header.uid, entry.header.gid]).toEqual([0, 0])
  }
  return found
}

test('the context has all files that are not ignored, with the given replacements', async () => {
  for (const path of ['Dockerfile', 'src/a.js', 'src/b.log', 'src/keep.log', 'empty.txt']) write(path)
  write('empty.txt', '')
  write('.dockerignore', 'Dockerfile\n**/*.log\n!src/keep.log\n')
  mkdirSync(join(folder, 'void'))
  symlinkSync('src', join(folder, 'link'))
  expect(await sent({ 'src/a.js': 'other' })).toEqual({
    Dockerfile: 'Dockerfile',
    'empty.txt': '',
    link: 'src',
    src: '',
    void: '',
    'src/a.js': 'other',
    'src/keep.log': 'src/keep.log',
    '.dockerignore': 'Dockerfile\n**/*.log\n!src/keep.log\n',
  })
})

test('the context omits the results of schism, so a run does not change it', async () => {
  const before = await sent()
  const run = createRunFolder(join(folder, 'results', 'runs'), 'first')
  writeFileSync(join(run, 'run.json'), '{}')
  claimFolder(join(folder, 'out'))
  writeFileSync(join(folder, 'out', 'ci.json'), '{}')
  expect(await sent()).toEqual(before)
  write('results/own.txt')
  write('config/ci.json')
  expect(Object.keys(await sent())).toEqual(expect.arrayContaining(['results/own.txt', 'config/ci.json']))
})

test('an exception brings back a file of an ignored folder, and the Dockerfile is sent from there too', async () => {
  const root = createTestFolder({
    '.dockerignore': 'build\ndata\nvendor\n!/vendor/*/keep\n',
    ...Object.fromEntries(
      ['build/Dockerfile', 'build/a', 'data/a', 'vendor/x/keep', 'vendor/x/a'].map((name) => [name, '']),
    ),
  })
  // Listing this name and then inspecting it would fail.
  if (process.platform === 'linux')
    writeFileSync(Buffer.concat([Buffer.from(join(root, 'data/')), Buffer.of(0xff)]), '')
  const names: string[] = []
  for await (const entry of packContext(root, { dockerfile: 'build/Dockerfile', files: {} }).pipe(
    extract() as never,
  ) as ReturnType<typeof extract>) {
    names.push(entry.header.name)
    entry.resume()
  }
  expect(names).toEqual(['.dockerignore', 'build/Dockerfile', 'vendor/x/keep'])
})
