/** Tests pulls, and the pulls within builds, against a stand-in registry. */
import { execa } from 'execa'
import { afterAll, afterEach, expect, test, vi } from 'vitest'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import { openEngine } from './engine.ts'
import { prepareImage } from './images.ts'
import { LOGIN, startRegistry } from './testing/registry.ts'

const engine = openEngine()
const registry = await startRegistry('public')
const closed = await startRegistry('private')
const made = new Set<string>()

const prepare = async (source) => {
  const request = { progress: () => {}, signal: new AbortController().signal }
  const { name, id } = await prepareImage(engine, 'pull', source, request)
  made.add(name)
  return engine.getImage(id).inspect()
}
const pull = (name, more = {}) => {
  const reference = `${(name === 'private' ? closed : registry).address}/${name}:1`
  made.add(reference)
  return prepare({ reference, ...more })
}
const logIn = () => vi.stubEnv('DOCKER_AUTH_CONFIG', JSON.stringify({ auths: { [closed.address]: { auth: LOGIN } } }))

afterEach(() => vi.unstubAllEnvs())
afterAll(async () => {
  for (const one of [registry, closed]) one[Symbol.dispose]()
  await execa('docker', ['rmi', ...made], { reject: false })
})

test('a pull waits for a registry that is slow to send a layer', async () => {
  expect((await pull('slow')).RootFS.Layers).toHaveLength(1)
})

test('the login of DOCKER_AUTH_CONFIG serves pulls and builds, and wins over a store of credentials', async () => {
  await expect(pull('private')).rejects.toMatchObject({ kind: 'pull-failed' })
  logIn()
  const text = `FROM ${closed.address}/base:1\nENV A=1`
  const built = await prepare({ build: { folder: createTestFolder(), dockerfile: 'Dockerfile', text, args: {} } })
  expect(built.Config.Env).toContain('A=1')
  vi.stubEnv('DOCKER_CONFIG', createTestFolder({ 'config.json': '{"credsStore":"missing"}' }))
  expect((await pull('private')).RootFS.Layers).toHaveLength(1)
})

test('a DOCKER_AUTH_CONFIG that is no JSON is refused without its text', async () => {
  vi.stubEnv('DOCKER_AUTH_CONFIG', 'hunter2')
  await expect(pull('any')).rejects.toThrow(/^DOCKER_AUTH_CONFIG: expected JSON such as [^2]*$/)
})

test('an image is pulled for the platform that it names, also if the engine has it for another one', async () => {
  await expect(pull('foreign')).rejects.toThrow(/no match/)
  expect((await pull('foreign', { platform: 'linux/s390x' })).Architecture).toBe('s390x')
  expect((await pull('both')).Architecture).not.toBe('s390x')
  expect((await pull('both', { platform: 'linux/s390x' })).Architecture).toBe('s390x')
})

test('a limit of the registry is named', async () => {
  await expect(pull('limited')).rejects.toThrow(/toomanyrequests|429/)
})
