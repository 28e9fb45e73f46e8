import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readTestSeed } from '../../checkers/testing/runs.ts'
import { chooseSeed, deriveSeed, readGivenSeed } from './seed.ts'

test('the seed changes with the code below a folder, but not with prose, tests or other code', () => {
  const home = mkdtempSync(join(tmpdir(), 'seed-'))
  mkdirSync(join(home, 'tested/inner'), { recursive: true })
  const seedAfter = (file: string): number => {
    writeFileSync(join(home, file), file)
    return deriveSeed(join(home, 'tested'))
  }
  const first = seedAfter('tested/a.ts')
  for (const file of ['tested/README.md', 'tested/a.test.ts', 'other.ts']) expect(seedAfter(file), file).toBe(first)
  expect(seedAfter('tested/inner/b.c')).not.toBe(first)
})

test('SCHISM_SEED must be an integer', () => {
  expect([{ SCHISM_SEED: '42' }, {}].map((env) => readGivenSeed(env))).toEqual([42, undefined])
  expect(() => readGivenSeed({ SCHISM_SEED: 'x' })).toThrow('expected an integer')
})

test('fast-check and the tests with their own generators use the seed of their file', () => {
  expect(readTestSeed()).toBe(chooseSeed(import.meta.filename))
})
