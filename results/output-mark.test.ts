/** Which folders count as schism's output, for images and for git. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { createRunFolder, isSchismOutput, openStore } from './store.ts'
import { createTestFolder } from './testing/folders.ts'

const createProject = (files: Readonly<Record<string, string>> = {}) => {
  const folder = createTestFolder()
  const write = (name: string, text = ''): void => {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  for (const [name, text] of Object.entries(files)) write(name, text)
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: folder, encoding: 'utf8' })
  git('init', '--quiet')
  const listNew = (): string[] => git('ls-files', '--others', '--exclude-standard').split('\n').slice(0, -1)
  return { store: join(folder, 'out'), write, listNew }
}

test('a new store is output and git ignores it, but not the findings in it', () => {
  const { store, write, listNew } = createProject()
  createRunFolder(store, 'run-1')
  write('out/run-1/history.jsonl')
  write('out/findings/app/lost.json')
  expect(isSchismOutput(store)).toBe(true)
  expect(listNew()).toEqual(['out/findings/app/lost.json'])
})

test.each([['ci.json'], ['.schism-ci', 'notes.md'], ['a/history.jsonl', 'a/run.json'], ['.gitignore']])(
  'a folder with the file %s of the user stays visible as a store, and only its runs are hidden',
  (...names) => {
    const paths = names.map((name) => `out/${name}`)
    const { store, write, listNew } = createProject(Object.fromEntries(paths.map((path) => [path, '{}'])))
    const run = createRunFolder(store, 'run-1')
    write('out/run-1/history.jsonl')
    expect([store, join(store, 'a'), run].map(isSchismOutput)).toEqual([false, false, true])
    expect(listNew().filter((path) => path !== 'out/latest')).toEqual(paths)
  },
)

test.skipIf(process.platform === 'win32')('a store from before the mark gets it', () => {
  const { store, listNew } = createProject({
    'out/run-1/run.json': JSON.stringify({ id: 'run-1', command: 'npx schism test raft' }),
    'out/hunts/.schism-hunts': '',
    'out/ci/.schism-ci': '',
    'out/ci/ci.json': '{}',
  })
  symlinkSync('run-1', join(store, 'latest'))
  openStore(store)
  expect(isSchismOutput(store)).toBe(true)
  expect(listNew()).toEqual([])
})
