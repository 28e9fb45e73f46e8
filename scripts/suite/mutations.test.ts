import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../setup.mjs'
import { mutations, withSwitch } from './mutations.ts'

test('each mutation still finds its code and its test file', () => {
  expect(mutations.length).toBeGreaterThanOrEqual(60)
  for (const mutation of mutations) {
    expect(withSwitch(readFileSync(join(root, mutation.file), 'utf8'), mutation)).toContain(mutation.wrong)
    expect(existsSync(join(root, mutation.test)), mutation.test).toBe(true)
  }
})
