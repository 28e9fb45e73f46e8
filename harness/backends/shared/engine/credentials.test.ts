import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withTempFolder } from '../../../base/temp-folder.ts'
import { findCredentials, parseRegistry } from './credentials.ts'
import type { Engine } from './engine.ts'

const usual = 'https://index.hub.example/v1/'
const engine = { info: async () => ({ IndexServerAddress: usual }) } as unknown as Engine
const login = (text: string) => ({ auth: Buffer.from(text).toString('base64') })
const config = {
  auths: { [usual]: login('hub:one:two'), 'own.example:5000': login('own:three') },
  credHelpers: { 'helped.example': 'not-installed' },
}

test.each([
  ['redis:7.2', { username: 'hub', password: 'one:two', serveraddress: usual }],
  ['team/server', { username: 'hub', password: 'one:two', serveraddress: usual }],
  ['hub.example/team/server', { username: 'hub', password: 'one:two', serveraddress: usual }],
  ['own.example:5000/a', { username: 'own', password: 'three', serveraddress: 'own.example:5000' }],
  ['own.example/a', undefined],
  ['OWN/a', undefined],
  ['other.hub.example/a', undefined],
  ['helped.example/a', undefined],
])('%s is pulled with the login of its own registry, or with none', (image, expected) =>
  withTempFolder(async (folder) => {
    writeFileSync(join(folder, 'config.json'), JSON.stringify(config))
    expect(await findCredentials(engine, parseRegistry(image), folder)).toEqual(expected)
  }),
)
