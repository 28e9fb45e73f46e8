import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { testSeed } from '../../checkers/testing/runs.ts'
import { chooseSeed } from './seed.ts'

const makeFolder = () => mkdtempSync(join(tmpdir(), 'seed-'))

test('the seed stays the same within a commit, and changes with the next one', async () => {
  const cwd = makeFolder()
  const git = (...args: readonly string[]) =>
    execa('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...args], { cwd })
  await git('init')
  await git('commit', '--allow-empty', '-m', 'first')
  const first = chooseSeed(cwd, {})
  writeFileSync(join(cwd, 'CHANGELOG.md'), 'not committed')
  expect(chooseSeed(cwd, {})).toBe(first)
  await git('commit', '--allow-empty', '-m', 'second')
  expect(chooseSeed(cwd, {})).not.toBe(first)
})

test('without a repository, the seed follows from the changelog', () => {
  const folder = makeFolder()
  const seeds = ['a', 'a', 'b'].map((text) => {
    writeFileSync(join(folder, 'CHANGELOG.md'), text)
    return chooseSeed(folder, {})
  })
  expect(seeds.map((seed) => seed === seeds[0])).toEqual([true, true, false])
})

test('SCHISM_SEED overrides the commit, and must be an integer', () => {
  expect(chooseSeed('.', { SCHISM_SEED: '42' })).toBe(42)
  expect(() => chooseSeed('.', { SCHISM_SEED: 'x' })).toThrow('expected an integer')
})

test('fast-check and the tests with their own generators use the chosen seed', () => {
  expect(process.env.SCHISM_SEED).toBe(`${testSeed}`)
  expect(fc.readConfigureGlobal().seed).toBe(testSeed)
})
