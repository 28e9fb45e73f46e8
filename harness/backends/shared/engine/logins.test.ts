import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import { withLoginsOfVariable } from './logins.ts'

const readConfig = (variable, isPodman = false) => {
  vi.stubEnv('DOCKER_CONFIG', createTestFolder({ 'config.json': '{"credHelpers":{"a":"old","b":"own"}}' }))
  vi.stubEnv('DOCKER_AUTH_CONFIG', variable)
  return withLoginsOfVariable(isPodman, async ({ DOCKER_CONFIG }) =>
    JSON.parse(readFileSync(join(DOCKER_CONFIG, 'config.json'), 'utf8')),
  )
}

test.each([
  ['{}', false, { a: 'old', b: 'own' }],
  ['{"credHelpers":{"a":"ecr-login"}}', false, { a: 'ecr-login', b: 'own' }],
  ['{"auths":{"a":{"auth":"YTpi"}}}', false, { a: '', b: 'own' }],
  ['{"auths":{"a":{"auth":"YTpi"}}}', true, { b: 'own' }],
])('the helpers under %s, for Podman: %s', async (variable, isPodman, helpers) => {
  expect((await readConfig(variable, isPodman)).credHelpers).toEqual(helpers)
})

test('a damaged variable is refused without its text', () => {
  expect(() => readConfig('{"auths":hunter2')).toThrow(/^DOCKER_AUTH_CONFIG: expected JSON(?!.*hunter2)/)
})
