import { expect, test } from 'vitest'
import { createTestFolder, writerIn } from '../../results/testing/folders.ts'
import { digestLoaded, importFile } from './user-file.ts'

const write = writerIn(createTestFolder())

const digest = async (path: string) => {
  await importFile(path)
  return digestLoaded(path)
}

test('the digest of a plug-in changes with the modules that it imports, and only then', async () => {
  write('limit.mjs', 'export default 1')
  const path = write('own.mjs', "import 'node:fs'\nexport { default } from './limit.mjs'")
  const first = await digest(path)
  expect(await digest(path)).toBe(first)
  write('limit.mjs', 'export default 2')
  expect(await digest(path)).not.toBe(first)
})

test('a plug-in whose package has changed has another digest', async () => {
  write('node_modules/rules/index.js', 'module.exports = 1')
  const path = write('packaged.mjs', "export { default } from 'rules'")
  const first = await digest(path)
  write('node_modules/rules/index.js', 'module.exports = 2')
  expect(await digest(path)).not.toBe(first)
})
