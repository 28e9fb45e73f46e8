/** In a test with a driver, the errors of a query are told apart by the file that has created them. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { baseImage } from '../../backends/shared/engine/dockerfile.ts'
import { startSchism } from '../../testing/queue.ts'

const SERVER = `use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 80, Listen => 99, ReuseAddr => 1);
$SIG{PIPE} = 'IGNORE'; while ($c = $s->accept) { print $c 'up'; close $c }`

/** Its function says whether the server has answered, or throws an error without any details. */
const DRIVER = `import { connect } from 'node:net'
export const ping = (address, isQuiet) => new Promise((resolve, reject) => {
  connect(address).on('data', () => resolve(true)).on('error', () => isQuiet ? resolve(false) : reject(new Error('it is down')))
})`

const writeTest = (query: string) => `import { ping } from 'driver'
import { always, defineTest } from 'schism/test'
class Down extends Error { name = 'Down' }
export default defineTest({
  compose: 'compose.yaml',
  actions: { ping: (app) => ping(app.address('api')) },
  invariants: { 'it is up': always(async (app) => { ${query}; return true }) },
})`

const OWN = "if (!(await ping(app.address('api'), true))) throw new Down('it is down')"

test.each([
  ['virtual-time', "await ping(app.address('api'))", 0],
  ['virtual-time', OWN, 2],
  ['docker', OWN, 2],
])('on %s, during a kill, the query %s gives exit code %d', async (backend, query, code) => {
  const cwd = mkdtempSync(join(tmpdir(), 'schism-drivers-'))
  const command = ['perl', '-e', SERVER.replaceAll('$', '$$$$')]
  const episodes = [{ at: 1, for: 1, fault: 'kill', plan: { targets: 'all' } }]
  mkdirSync(join(cwd, 'node_modules/driver'), { recursive: true })
  for (const [name, text] of Object.entries({
    'compose.yaml': JSON.stringify({
      services: { api: { image: baseImage, command, expose: [80] } },
    }),
    'plan.json': JSON.stringify({ episodes }),
    'node_modules/driver/package.json': '{ "type": "module", "main": "index.js" }',
    'node_modules/driver/index.js': DRIVER,
    'app.schism.js': writeTest(query),
  }))
    writeFileSync(join(cwd, name), text)
  const words = `test --backend ${backend} --plan plan.json --time-limit 4 --rate 20 --seed 1`
  const { child, printed } = startSchism(words.split(' '), { cwd })
  expect((await child).exitCode, printed()).toBe(code)
  if (code === 2) expect(printed().replaceAll(/\s+/g, ' ')).toContain('its query threw: it is down (at app.schism.js:7')
})
