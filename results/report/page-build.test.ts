import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../testing/folders.ts'
import { cachedPage } from './page-build.ts'

const folder = createTestFolder()

test('a page is bundled into a script, a style and a worker, and rebuilt when a source changes', async () => {
  const [sources, cache] = [join(folder, 'page'), join(folder, 'cache')]
  mkdirSync(sources)
  const write = (name: string, text: string) => writeFileSync(join(sources, name), text)
  write('main.tsx', `import './page.css'\nimport { said } from './said.ts'\nconsole.log(said)`)
  write('said.ts', `export const said: string = 'first'`)
  write('page.css', 'body { color: #123456; }')
  write('worker.ts', `import { said } from './said.ts'\npostMessage(said)`)
  const first = await cachedPage(sources, cache)
  expect(first.script).toMatch(/console\.log\(.*first/)
  expect(first.worker).toMatch(/postMessage\(.*first/)
  expect(first.style).toContain('#123456')
  expect(first.script + first.worker).not.toMatch(/\bimport\b|\bexport\b/)
  expect(await cachedPage(sources, cache)).toEqual(first)
  write('said.ts', `export const said: string = 'second'`)
  const second = await cachedPage(sources, cache)
  expect(second.script).toContain('second')
  expect(second.worker).toContain('second')
  // The cache holds one file per source folder and no temporary files.
  expect(readdirSync(cache)).toHaveLength(1)
})

test('a page carries the licence of each package in it, and a package without one is refused', async () => {
  const [sources, cache] = [join(folder, 'licensed'), join(folder, 'licensed-cache')]
  const library = join(sources, 'node_modules/@some/library')
  mkdirSync(library, { recursive: true })
  writeFileSync(join(sources, 'main.tsx'), `import '@some/library'`)
  writeFileSync(join(library, 'package.json'), '{ "name": "@some/library", "version": "1.2.3" }')
  writeFileSync(join(library, 'index.js'), 'console.log(1)')
  await expect(cachedPage(sources, cache)).rejects.toThrow(/library cannot be bundled: it has no licence/)
  writeFileSync(join(library, 'LICENSE.md'), 'Copyright Somebody\r\n')
  expect((await cachedPage(sources, cache)).script).toContain('/*! @some/library 1.2.3\n\nCopyright Somebody\n*/')
})
