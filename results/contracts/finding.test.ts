import { expect, test } from 'vitest'
import { relativePath } from '../platform.ts'
import { createTestFolder } from '../testing/folders.ts'
import { listFindings } from './finding.ts'

test.each([
  ['a/b/plan.json a/b/verdict.json a/b/hunt.json a/c.json a/correct.json', 'a/b a/c.json'],
  ['plan.json other.json', 'other.json plan.json'],
  ['plan.json run.json verdict.json hunt.json', 'plan.json'],
  ['a/plan.json a/verdict.json a/other.json', 'a a/other.json'],
])('of the files %s, the findings are %s', (names, expected) => {
  const root = createTestFolder(Object.fromEntries(names.split(' ').map((name) => [name, '{}'])))
  expect(listFindings(root).map((path) => relativePath(root, path))).toEqual(expected.split(' '))
})
