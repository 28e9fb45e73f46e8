import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { validateWorkflow } from '@action-validator/core'
import { expect, test } from 'vitest'
import { root } from '../setup.mjs'
import { listParts } from './parts.ts'
import { TESTS } from './tests.ts'

const parts = await listParts()

test('no two checks of a part have the same name, which would give them one result', () => {
  const names = parts.flatMap((part) => part.checks.map((check) => `${part.name}: ${check.name}`))
  expect(names).toEqual([...new Set(names)])
})

test.each(readdirSync(join(root, '.github/workflows')))('the workflow %s matches the schema of GitHub', (file) => {
  expect(validateWorkflow(readFileSync(join(root, '.github/workflows', file), 'utf8')).errors).toEqual([])
})

test('the run includes every container test of a real system', () => {
  const files = readdirSync(join(root, 'systems'), { recursive: true, encoding: 'utf8' })
    .map((file) => `systems/${file.replaceAll('\\', '/')}`)
    .filter((file) => /\.(acceptance|docker)\.test\.ts$/.test(file))
    .filter((file) => !file.startsWith('systems/reference/'))
  const included = TESTS.map(({ file }) => file)
  expect(files.filter((file) => !included.includes(file))).toEqual([])
  expect(included.filter((file) => !existsSync(join(root, file)))).toEqual([])
})
