/** Tests how `--client mongodb` finds its login. systems/mongodb/mongodb.docker.test.ts tests it against servers. */
import { expect, test } from 'vitest'
import { accessOf } from './mongodb.ts'

test('--client mongodb logs in only if there is a password, and prefers its argument', () => {
  const environment = { MONGO_INITDB_ROOT_USERNAME: 'ann', MONGO_INITDB_ROOT_PASSWORD: 'one' }
  expect(accessOf({ environment: {}, argument: '' })).toEqual({ database: 'schism' })
  expect(accessOf({ environment, argument: '' }).login).toEqual({
    username: 'ann',
    password: 'one',
  })
  expect(accessOf({ environment, argument: 'two', namespace: 'schism_1' })).toEqual({
    database: 'schism_1',
    login: { username: 'ann', password: 'two' },
  })
})
