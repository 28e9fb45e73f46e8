import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { split } from 'shlex'
import { afterAll, expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { commandIn } from '../../testing/command.ts'

const root = createTestFolder()
const cwd = join(root, 'p')
for (const folder of ['p/sockets/deep', 'p/conf', 'p-outside/inner']) mkdirSync(join(root, folder), { recursive: true })
const server = createServer().listen(join(cwd, 'sockets/deep/s'))
await once(server, 'listening')
symlinkSync('../p-outside', join(cwd, 'link'))
// Lexically, `inner/..` is the project folder. The kernel resolves it to the parent of the link's target.
symlinkSync('../p-outside/inner', join(cwd, 'inner'))
symlinkSync('inner/..', join(cwd, 'above'))
execFileSync('mkfifo', [join(cwd, 'pipe')])
afterAll(() => server.close())

/** Exit code 253 means that the file was accepted, and the run then failed because Docker is unreachable. */
const testService = ({ ipam, ...service }: Record<string, unknown>, ...options: readonly string[]) => {
  const services = { a: { image: 'a', ...service } }
  const secrets = { socket: { file: 'sockets/deep/s' } }
  const networks = { default: { enable_ipv6: true, ipam } }
  const volumes = { data: {}, 'data/db': {}, 'v/../../etc': {} }
  writeFileSync(join(cwd, 'c.yml'), JSON.stringify({ services, secrets, networks, volumes }))
  return commandIn({ cwd })(...split('test --compose c.yml --service a --client redis'), ...options)
}

test.each([
  [{ cap_add: ['SYS_ADMIN', 'cap_sys_ptrace'] }, /cap_add: SYS_ADMIN gives a container more/],
  [{ cap_add: ['ALL'] }, /ALL gives/],
  [{ ulimits: { rtprio: 99 } }, /rtprio lets .* --allow-capability SYS_NICE$/],
  [{ ulimits: { NICE: { soft: 0, hard: -1 } } }, /NICE lets/],
  [{ ipam: { config: [{ subnet: '203.0.113.0/24' }] } }, /203.0.113.0\/24 is not a private/],
  [{ ipam: { config: [{ subnet: '2001:db8::/64' }] } }, /2001:db8::\/64 is not a private/],
  [{ networks: { default: { ipv4_address: '203.0.113.7' } } }, /route:203.0.113.0\/24/],
  [{ volumes: ['../p-outside:/s'], cap_add: ['SYS_ADMIN'] }, /SYS_ADMIN --allow-mount/],
  [{ volumes: ['../p-outside:/s:ro'] }, /outside the project/],
  [{ volumes: ['./link:/s:ro'] }, /outside the project/],
  [{ volumes: ['./above:/s:ro'] }, /outside the project/],
])('the service %j is rejected until the user passes the options that the error suggests', async (service, message) => {
  const { exitCode, stderr } = await testService(service)
  expect([exitCode, stderr]).toEqual([254, expect.stringMatching(message)])
  const options = split(stderr.split(', add ')[1]!)
  expect((await testService(service, ...options.slice(2))).exitCode).toBe(254)
  expect((await testService(service, ...options)).exitCode).toBe(253)
})

test.each([
  { cap_drop: ['ALL'], cap_add: ['CHOWN', 'CAP_SETUID'] },
  { volumes: ['./conf:/conf:ro', './sockets:/copied', './sockets:/s:ro', '/proc:/p:ro'] },
  { env_file: '/dev/null' },
  { ulimits: { memlock: -1, nofile: 65_536, rtprio: 0 } },
  { ipam: { config: [{ subnet: '198.19.254.0/24' }] } },
])('the service %j is accepted without extra permissions', async (service) => {
  expect((await testService(service)).exitCode).toBe(253)
})

test('a secret whose file is a socket is rejected', async () => {
  expect(await testService({ secrets: ['socket'] })).toMatchObject({
    exitCode: 254,
    stderr: expect.stringContaining('is a socket, pipe or device, expected a file'),
  })
})

test.each([
  [{ env_file: 'pipe' }, 'a named pipe'],
  [{ env_file: '/dev/zero' }, 'a device'],
  [{ extends: { file: 'pipe', service: 'a' } }, 'a named pipe'],
  [{ build: { context: '.', dockerfile: 'pipe' } }, 'a named pipe'],
])('the service %j is rejected, because it would read %s', async (service, kind) => {
  expect(await testService(service)).toMatchObject({
    exitCode: 254,
    stderr: expect.stringContaining(`expected a regular file, found ${kind}`),
  })
})

test.each([
  [{ volumes: [{ type: 'volume', source: 'v/../../etc', target: '/v' }] }, 'volumes: found the name'],
  [{ volumes: ['data/db:/v'] }, 'volumes: found the name "data/db"'],
  [{ volumes: ['data:v'] }, 'volumes: found "v", expected an absolute path'],
  [{ volumes: ['./conf:/v/..:ro'] }, 'volumes: cannot mount anything over the root folder'],
  [{ tmpfs: ['run'] }, 'tmpfs: found "run", expected an absolute path'],
  [{ working_dir: '../up' }, 'working_dir: found "../up"'],
  [{ hostname: 'a\n1.2.3.4 b' }, 'hostname: found'],
  [{ extra_hosts: ['b c:127.0.0.1'] }, 'extra_hosts: found'],
  [{ command: ['echo', 'a\0b'] }, 'command: found a zero byte'],
  [{ environment: { A: 'a\0B=b' } }, 'environment: found a zero byte'],
  [{ image: '../containers/x' }, 'image: found "../containers/x"'],
  [{ secrets: [{ source: 'socket', mode: 'rw' }] }, 'mode: expected a file mode'],
])('the service %j is rejected before any backend sees it, as Docker would', async (service, message) => {
  const { exitCode, stderr } = await testService(service)
  expect([exitCode, stderr]).toEqual([254, expect.stringContaining(message)])
  expect(stderr).toMatch(/^schism: c.yml:1:\d+: [^\n]*$/)
})

test.each([
  ['x/../../kept', 'found the name "x/../../kept"'],
  ['..', 'found the name ".."'],
  ['a-1', 'two nodes are named a-1'],
  ['clients', 'a node cannot be named clients'],
])('a helper named %s is rejected', async (name, message) => {
  const services = { a: { image: 'a', scale: 2, depends_on: [name] }, [name]: { image: 'a' } }
  writeFileSync(join(cwd, 'c.yml'), JSON.stringify({ services }))
  const result = await commandIn({ cwd })(...split('test --compose c.yml --service a --client redis'))
  expect(result).toMatchObject({ exitCode: 254, stderr: expect.stringContaining(message) })
})
