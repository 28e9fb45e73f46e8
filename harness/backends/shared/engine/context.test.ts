/** Tests what the digest of a build context covers. folder.docker.test.ts compares that with what Docker reads. */
import { chmodSync, mkdirSync, renameSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execaSync } from 'execa'
import { expect, test } from 'vitest'
import { claimFolder, createRunFolder } from '../../../../results/store.ts'
import { createTestFolder, writerIn } from '../../../../results/testing/folders.ts'
import { surveyContext } from './context.ts'

const FILES = { 'src/a.js': 'a', 'src/b.log': 'b', 'src/keep.log': 'k', 'vendor/x/keep': '', 'vendor/x/a': '' }
const IGNORE = '**/*.log\n!src/keep.log\nvendor\n!/vendor/*/keep\n'

const digestAfter = (change) => {
  const folder = createTestFolder(FILES)
  change(folder, writerIn(folder))
  return surveyContext(folder, IGNORE).digest
}

test.each([
  ['a content', (_, write) => write('src/a.js', 'b')],
  ['an exception', (_, write) => write('src/keep.log', 'other')],
  ['an exception in an ignored folder', (_, write) => write('vendor/x/keep', 'other')],
  ['a name', (folder) => renameSync(join(folder, 'src/a.js'), join(folder, 'src/c.js'))],
  ['a mode', (folder) => chmodSync(join(folder, 'src/a.js'), 0o555)],
  ['an empty folder', (folder) => mkdirSync(join(folder, 'void'))],
  ['a link', (folder) => symlinkSync('src', join(folder, 'link'), 'junction')],
  ['a file that is named like a report', (_, write) => write('config/ci.json', '{}')],
])('%s changes the digest', (_, change) => {
  expect(digestAfter(change)).not.toBe(digestAfter(() => {}))
})

test.each([
  ['a time', (folder) => utimesSync(join(folder, 'src/a.js'), 1, 1)],
  ['an ignored file', (_, write) => write('src/b.log', 'other')],
  ['a file of an ignored folder', (_, write) => write('vendor/x/a', 'other')],
  ['a run', (folder) => createRunFolder(join(folder, 'results', 'runs'), 'first')],
])('%s does not change the digest', (_, change) => {
  expect(digestAfter(change)).toMatch(/^\w{64}$/)
  expect(digestAfter(change)).toBe(digestAfter(() => {}))
})

test.each([
  ['*\n!app/(shop)', 'app/(shop)/page.js'],
  ['*\n!src/+page.js', 'src/+page.js'],
  ['*\n!**.pl', 'lib/store.pl'],
  ['*\n!**/src', 'a/b/src/main.js'],
  ['*.c++', 'main.c'],
  ['a+.txt', 'aa.txt'],
  ['a+.txt', 'a+.txt'],
])('under the rules %j, some version of Docker reads %s, so it counts', (rules, name) => {
  const [first, second] = ['1', '2'].map((text) => surveyContext(createTestFolder({ [name]: text }), rules).digest)
  expect(first).not.toBe(second)
})

test('each folder of schism gets a rule, in which its name is no pattern', () => {
  const folder = createTestFolder({ 'results/own.txt': '' })
  createRunFolder(join(folder, 'results', 'runs'), 'first')
  claimFolder(join(folder, 'out[1]'))
  expect(surveyContext(folder, 'a').ignore).toBe('a\n/out[[]1]\n/results/runs')
})

test('of a Git folder, the commit counts, and not what Git rewrites', () => {
  const folder = createTestFolder({ a: '' })
  const git = (...argv) => execaSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@b', ...argv], { cwd: folder })
  git('init')
  git('commit', '--allow-empty', '-m', 'first')
  const first = surveyContext(folder, '').digest
  writeFileSync(join(folder, '.git', 'FETCH_HEAD'), '')
  expect(surveyContext(folder, '').digest).toBe(first)
  git('commit', '--allow-empty', '-m', 'second')
  const second = surveyContext(folder, '').digest
  expect(second).not.toBe(first)
  git('switch', '--create', 'release')
  expect(surveyContext(folder, '').digest).not.toBe(second)
})
