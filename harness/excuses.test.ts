/** Every excuse is earned: some code grants it, and a broken system fails to hide behind it. */
import { expect, test } from 'vitest'
import { excuses } from '../checkers/core/excuses.ts'
import { allSources, product, withoutComments } from './testing/sources.ts'

const names = Object.keys(excuses)

test('every excuse has a broken system that fails to hide behind it', () => {
  const tests = allSources.filter(({ path }) => path.endsWith('.test.ts')).map(({ text }) => withoutComments(text))
  const earned = tests.flatMap((text) => [...text.matchAll(/\btestExcuse\(\s*'([\w-]+)'/g)].map(([, name]) => name))
  expect(names.filter((name) => !earned.includes(name))).toEqual([])
})

test('every excuse is granted somewhere', () => {
  const code = product
    .filter(({ path }) => path !== 'checkers/core/excuses.ts')
    .map(({ text }) => withoutComments(text))
  expect(names.filter((name) => !code.some((text) => text.includes(`'${name}'`)))).toEqual([])
})
