import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { linkSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, get, type OutgoingHttpHeaders, type Server } from 'node:http'
import { delimiter, dirname, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createTestFolder } from '../../../../../results/testing/folders.ts'
import { callEngine, engineAddress, openEngine, whyNoEngine } from '../engine.ts'
import { explainConnectionError } from './advice.ts'
import { type ControllerHost, describeControllerHost, listCandidates } from './choose.ts'
import { parseAddress } from './endpoint.ts'
import { ConnectionPool } from './pool.ts'

let home: string
const servers: Server[] = []

beforeEach(() => {
  home = createTestFolder()
  for (const name of Object.keys(describeControllerHost().env)) vi.stubEnv(name, '')
  vi.stubEnv('HOME', home)
})

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllEnvs()
  for (const server of servers.splice(0)) server.close().closeAllConnections()
})

const write = (path: string, text: string): void => {
  mkdirSync(dirname(join(home, path)), { recursive: true })
  writeFileSync(join(home, path), text, { mode: 0o700 })
}

const addContext = (Name: string, docker: object, files: readonly string[] = []): void => {
  const id = createHash('sha256').update(Name).digest('hex')
  write(`.docker/contexts/meta/${id}/meta.json`, JSON.stringify({ Name, Endpoints: { docker } }))
  for (const file of files) write(`.docker/contexts/tls/${id}/docker/${file}`, `${file} of ${Name}`)
}

const candidates = (env: ControllerHost['env'], platform: NodeJS.Platform = 'linux') =>
  listCandidates({ env, platform, home, temp: '/tmp', uid: 1000 })

// The expected addresses come from `docker context inspect` in Docker 28.2.
describe('choosing an engine', () => {
  beforeEach(() => {
    addContext('current', { Host: 'unix:///current.sock' })
    addContext('secure', { Host: 'tcp://secure:2376' }, ['ca.pem', 'cert.pem', 'key.pem'])
    addContext('careless', { Host: 'tcp://careless:2376', SkipTLSVerify: true })
    write('.docker/config.json', '{"currentContext": "current"}')
    for (const file of ['ca', 'cert', 'key']) write(`certs/client/${file}.pem`, file)
  })

  it.each([
    [{}, 'unix:///current.sock'],
    [{ CONTAINER_HOST: 'unix:///podman.sock' }, 'unix:///current.sock'],
    [{ DOCKER_CONTEXT: 'secure' }, 'tcp://secure:2376'],
    [{ DOCKER_CONTEXT: 'default' }, 'unix:///var/run/docker.sock'],
    [{ DOCKER_CONTEXT: 'secure', DOCKER_HOST: 'unix:///host.sock' }, 'unix:///host.sock'],
    [{ DOCKER_HOST: 'unix://', DOCKER_TLS_VERIFY: '1' }, 'unix:///var/run/docker.sock'],
    [{ DOCKER_HOST: 'npipe://' }, 'npipe:////./pipe/docker_engine'],
    [{ DOCKER_HOST: 'host' }, 'tcp://host:2375'],
    [{ DOCKER_HOST: ' tcp://:12 ' }, 'tcp://localhost:12'],
    [{ DOCKER_CONFIG: '/nowhere', DOCKER_TLS: '1' }, 'tcp://localhost:2376'],
    [{ DOCKER_CONFIG: '/nowhere', CONTAINER_HOST: 'unix:///podman.sock' }, 'unix:///podman.sock'],
  ])('with the environment %j, the only candidate is %s', (env, address) => {
    expect(candidates(env).map((one) => one.address)).toEqual([address])
  })

  it('TLS settings come from the Docker context or from environment variables', () => {
    const tlsOf = (env: ControllerHost['env']) => Object(candidates(env).at(-1)).tls
    const env = { DOCKER_HOST: 'tcp://host:2376', DOCKER_CERT_PATH: join(home, 'certs/client') }
    const files = { ca: 'ca', cert: 'cert', key: 'key' }
    expect(tlsOf(env)).toBeUndefined()
    expect(tlsOf({ ...env, DOCKER_TLS_VERIFY: '0' })).toMatchObject({ ...files, verify: true })
    expect(tlsOf({ ...env, DOCKER_TLS: '1' })).toMatchObject({ ...files, verify: false })
    expect(tlsOf({ DOCKER_CONTEXT: 'secure' })).toMatchObject({
      key: 'key.pem of secure',
      verify: true,
    })
    expect(tlsOf({ DOCKER_CONTEXT: 'careless' })).toMatchObject({ verify: false })
    const service = { DOCKER_CONFIG: '/nowhere', DOCKER_TLS_CERTDIR: join(home, 'certs') }
    expect(candidates(service).at(-1)).toMatchObject({ host: 'docker', port: 2376 })
    expect(tlsOf(service)).toMatchObject({ ...files, verify: true })
  })

  it.each([
    [{ DOCKER_CONTEXT: 'secur' }, `unknown Docker context 'secur'; did you mean "secure"?`],
    [{ DOCKER_HOST: 'tcp://host', DOCKER_TLS_VERIFY: '1' }, 'ca.pem does not exist'],
    [{ DOCKER_HOST: 'https://host' }, 'DOCKER_HOST: https://host: expected unix:///PATH'],
    [{ DOCKER_HOST: 'ssh://me:secret@host' }, 'ssh://me:PASSWORD@host: expected'],
    [{ DOCKER_HOST: 'me:secret@host' }, 'DOCKER_HOST: me:PASSWORD@host: expected'],
    [{ DOCKER_HOST: 'ssh://-oProxyCommand=reboot' }, 'expected'],
    [{ DOCKER_HOST: 'ssh://`reboot`@host' }, 'expected'],
    [{ DOCKER_HOST: 'ssh://host/a;reboot' }, 'expected'],
  ])('the environment %j is rejected', (env, message) => {
    expect(() => candidates(env)).toThrow(message)
  })
})

it.each([
  ['win32', 'npipe://', 'ENOENT', /start or install Docker Desktop, Rancher/],
  ['win32', 'npipe://', 'EPERM', /docker-users/],
  ['darwin', 'unix://', 'ENOENT', /start or install Docker Desktop, OrbStack/],
  ['darwin', 'unix:///Users/me/.colima/default/docker.sock', 'ECONNREFUSED', /"colima start"/],
  ['linux', 'unix://', 'ENOENT', /^no Docker engine answers at .*install-docker\.sh$/],
  ['linux', 'unix://', 'EACCES', /^permission denied on .*usermod -aG docker/],
] as const)('on %s, a connection to %s that fails with %s gets specific advice', (platform, address, code, advice) => {
  expect(explainConnectionError(parseAddress(address), { code }, platform)).toMatch(advice)
})

it.each([
  ['DOCKER_HOST', /start that engine, or unset DOCKER_HOST$/],
  ['Docker context old', /start that engine, or choose another with "docker context use"$/],
])('if the engine from %s is down, the advice is to start it or change that setting', (source, advice) => {
  const endpoint = parseAddress('unix:///old.sock', { source })
  expect(explainConnectionError(endpoint, { code: 'ENOENT' }, 'linux')).toMatch(advice)
})

describe.skipIf(process.platform === 'win32')('a connection', () => {
  /** A server that answers every request as an engine answers /info, with the path of its socket as its name. */
  const serve = async (path: string, headers: OutgoingHttpHeaders = {}, status = 200) => {
    mkdirSync(dirname(join(home, path)), { recursive: true })
    const server = createServer((_, response) =>
      response.writeHead(status, headers).end(JSON.stringify({ Name: path })),
    )
    servers.push(server)
    await once(server.listen(join(home, path)), 'listening')
    return server
  }
  const askName = async () => (await callEngine('ask', () => openEngine().info())).Name

  it('skips a stale socket, and never switches away from the engine that it found', async () => {
    const stale = await serve('stale.sock')
    mkdirSync(join(home, '.docker/run'), { recursive: true })
    linkSync(join(home, 'stale.sock'), join(home, '.docker/run/docker.sock'))
    stale.close()
    const colima = await serve('.colima/default/docker.sock')
    await serve('.rd/docker.sock')
    // Skip the first candidate, the default socket, where this machine may have a real engine.
    const [, second, ...others] = candidates({})
    const pool = new ConnectionPool(() => [second!, ...others], 'darwin')
    const ping = () => once(get({ agent: pool, socketPath: 'engine' }), 'response')
    await ping()
    expect(pool.endpoint?.address).toContain('.colima')
    colima.close().closeAllConnections()
    await ping().catch(() => {})
    await expect(ping()).rejects.toThrow('run "colima start"')
  })

  it('reaches an engine that starts after a failed attempt', async () => {
    vi.stubEnv('DOCKER_HOST', `unix://${home}/late.sock`)
    await expect(askName()).rejects.toThrow(`no Docker engine answers at ${engineAddress()}`)
    await serve('late.sock')
    expect(await askName()).toBe('late.sock')
  })

  it.each([
    [{ OSType: 'windows' }, 200, 'runs Windows containers'],
    [{ 'API-Version': '1.9' }, 404, 'has API version 1.9, but schism needs 1.41'],
    [{}, 502, 'it answers "HTTP/1.1 502 Bad Gateway"'],
  ])('is refused if the ping returns %j and status %i', async (headers, status, message) => {
    await serve('engine.sock', headers, status)
    vi.stubEnv('DOCKER_HOST', `unix://${home}/engine.sock`)
    expect(await whyNoEngine()).toContain(message)
  })

  it('fails if a response is cut short', async () => {
    const server = (await serve('engine.sock')).removeAllListeners('request')
    server.on('request', ({ method }, response) =>
      method === 'HEAD' ? response.end() : response.write('{', () => response.destroy()),
    )
    vi.stubEnv('DOCKER_HOST', `unix://${home}/engine.sock`)
    await expect(askName()).rejects.toThrow('broke the connection off')
  })

  it('connects again if the idle connection has expired while this process was busy', async () => {
    const server = await serve('engine.sock')
    // Node gives an idle connection up one second before the server would.
    server.keepAliveTimeout = 2000
    vi.stubEnv('DOCKER_HOST', `unix://${home}/engine.sock`)
    await askName()
    await wait(10)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1100)
    expect(await askName()).toBe('engine.sock')
  })

  it('gives up on a socket that never answers', async () => {
    const server = (await serve('engine.sock')).removeAllListeners('request')
    vi.stubEnv('DOCKER_HOST', `unix://${home}/engine.sock`)
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const reason = whyNoEngine()
    await once(server, 'request')
    vi.advanceTimersByTime(20_000)
    expect(await reason).toContain('no answer within 20 s')
  })

  it('fails all requests when the engine falls silent, but not while it answers pings', async () => {
    const server = (await serve('engine.sock')).removeAllListeners('request')
    let isSilent = false
    server.on('request', ({ url }, response) => url === '/_ping' && !isSilent && response.end())
    vi.stubEnv('DOCKER_HOST', `unix://${home}/engine.sock`)
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    let outcome = 'pending'
    askName().catch(({ message }) => {
      outcome = message
    })
    const passMinutes = async (minutes: number) => {
      for (let tick = 0; tick < 12 * minutes; tick++) {
        vi.advanceTimersByTime(5000)
        await wait(2)
      }
    }
    await once(server, 'request')
    await passMinutes(3)
    expect(outcome).toBe('pending')
    isSilent = true
    await passMinutes(2)
    expect(outcome).toContain('has not answered for 60 s')
    await expect(askName()).rejects.toThrow('has not answered for 60 s')
  })

  const fakeSsh = (script: string): void => {
    write('bin/ssh', `#!/bin/sh\necho "$@" >>${home}/logins\n${script}`)
    vi.stubEnv('PATH', `${home}/bin${delimiter}${process.env.PATH}`)
    vi.stubEnv('DOCKER_HOST', 'ssh://me@host:2222/run/engine.sock')
  }

  it('over SSH serves many requests with few logins, and retries a dropped login', async () => {
    fakeSsh(String.raw`
      mkdir ${home}/dropped 2>/dev/null && echo 'kex_exchange_identification: Connection closed' >&2 && exit 255
      mkdir ${home}/first 2>/dev/null || exec cat 3>&1 >/dev/null
      while read -r line; do case $line in
        HEAD*) printf 'HTTP/1.1 200 OK\r\n\r\n' ;;
        GET*) printf 'HTTP/1.1 200 OK\r\nContent-Length: 14\r\n\r\n{"Name":"far"}' ;;
      esac; done`)
    // Only one login ever succeeds; the later ones hang.
    expect(await Promise.all(Array.from({ length: 30 }, askName))).toEqual(Array(30).fill('far'))
    const logins = readFileSync(join(home, 'logins'), 'utf8').trim().split('\n')
    expect(logins.length).toBeLessThanOrEqual(5)
    expect(logins[0]).toMatch(/-T -l me -p 2222 -- host docker --host unix:\/\/\/run\/engine.sock system dial-stdio$/)
  })

  it.each([
    ['echo Host key verification failed. >&2; exit 255', /failed; "ssh -l me -p 2222 host" must work/],
    ['echo docker: not found >&2; exit 127', /docker: not found; ".* host docker .* version" must/],
    ['echo Welcome; exec cat', /it answers "Welcome"; the shell on the server must print nothing/],
  ])('over SSH fails with advice if ssh behaves like: %s', async (script, message) => {
    fakeSsh(script)
    await expect(askName()).rejects.toThrow(message)
  })
})
