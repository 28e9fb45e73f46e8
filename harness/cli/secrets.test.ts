/**
 * Passes a canary secret, in every supported way, to systems that print it. It must not appear in any file or output.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { split } from 'shlex'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { describeInputMismatch, listNeededVariables, readInputs } from '../executor/queue/inputs.ts'
import { commandIn } from '../testing/command.ts'
import { ESCAPE, isLeak, listLeaks, SECRET } from '../testing/leaky.ts'
import { startSchism } from '../testing/queue.ts'

const testing = join(import.meta.dirname, '../testing')
const cwd = createTestFolder()

mkdirSync(join(cwd, 'results'))

const write = (name: string, content: string | object): void =>
  writeFileSync(join(cwd, name), typeof content === 'string' ? content : JSON.stringify(content))
const read = (path: string): string => readFileSync(join(cwd, 'results', path), 'utf8')

// On virtual time, a program does not see this repository if it is in /tmp.
write('lin-kv-node.mjs', readFileSync(join(import.meta.dirname, '../testing/lin-kv-node.mjs'), 'utf8'))
// Both systems work only with the right password, and print it.
write(
  'node.mjs',
  `console.error(${JSON.stringify(ESCAPE)}, 'login', process.argv[3])
  if (!process.argv[3].includes('${SECRET}')) process.exit(3)
  await import('./lin-kv-node.mjs')`,
)
write(
  'store.mjs',
  `import store from '${testing}/simulated-store.mjs'
  const open = async (context) => {
    const { password } = context.options
    if (!['${SECRET}', 'pw1'].includes(password)) throw new Error('wrong password')
    if (context.options.mode !== 'correct') console.error('\\u001b[2J connecting with', password)
    const client = await store.clients['read-write'](context)
    let calls = 0
    const fail = () => Promise.reject(new Error(${JSON.stringify(ESCAPE)} + 'refused ' + password + ' for ' + context.setup.token))
    return { ...client, invoke: (...args) => (++calls === 3 ? fail() : client.invoke(...args)) }
  }
  export default {
    ...store,
    setUp: async () => ({ definitions: {}, state: { token: 'k3Jd92Lq0x' } }),
    options: { ...store.options, password: { type: 'text', default: 'none', summary: 'for clients' } },
    clients: { 'read-write': open },
  }`,
)
write('compose.yml', 'services: {a: {image: a, environment: {REDIS_PASSWORD: $ANY_NAME}}}')

const run = async (env: Record<string, string>, ...args: readonly string[]) => {
  const { exitCode, stdout, stderr } = await commandIn({ cwd, env, isIsolated: true })(...args)
  const output = stdout + stderr
  expect(output).not.toContain(SECRET)
  expect(output).not.toContain('\u001b')
  expect(listLeaks(join(cwd, 'results'))).toEqual([])
  return { exitCode, output }
}

const program = `node node.mjs correct postgres://app:${SECRET}@db`

test('a run stores only the name of a secret variable, and replays only where the variable is set', async () => {
  const env = { DB_PASSWORD: SECRET }
  const words = '-w lin-kv --nodes 1 --time-limit 1 --junit results/junit.xml'.split(' ')
  const first = await run(env, 'test', '--program', program, ...words)
  expect(first.exitCode, first.output).toBe(0)
  expect(read('runs/latest/logs/n0.log')).toContain('login postgres://app:{env:DB_PASSWORD}@db')
  const { command } = JSON.parse(read('runs/latest/run.json'))
  expect(command).toContain('postgres://app:{env:DB_PASSWORD}@db')
  expect(await run(env, ...split(command).slice(2))).toMatchObject({ exitCode: 0 })
  expect(await run(env, 'replay', 'latest', '--json')).toMatchObject({ exitCode: 0 })
  expect(await run({}, 'replay', 'latest')).toEqual({
    exitCode: 254,
    output: expect.stringContaining('variable DB_PASSWORD is not set'),
  })
})

test('ci writes no secret to its files, whether the secret comes from a variable or from the configuration', async () => {
  const compose = { compose: 'compose.yml', services: 'a' }
  write('schism.config.json', {
    retries: 0,
    runs: [
      { system: { ...compose, client: 'redis' } },
      { system: { ...compose, client: `postgres:${SECRET}-2`, name: 'b' } },
      { system: './store.mjs', backend: 'sim', timeLimit: 1, options: { password: SECRET } },
    ],
  })
  await run({ ANY_NAME: SECRET }, 'ci', '--output', 'results/ci', '--jobs', '1')
  const { cases } = JSON.parse(read('ci/ci.json'))
  expect(cases).toMatchObject([
    { command: expect.stringMatching(/^ANY_NAME="\$\{ANY_NAME\?\}" npx schism test /) },
    { command: expect.stringContaining('postgres:{env:SCHISM_PASSWORD}') },
    { outcome: 'valid' },
  ])
})

test('a hunt, its child processes and its finding show no secret, and neither does serve', async () => {
  const words =
    `hunt ./store.mjs --backend sim -o mode=lose-writes -o password=${SECRET} --faults none --time-limit 1 ` +
    `--rate 20 --shrink-runs 3 --jobs 1 --keep results/findings`
  const { exitCode, stdout, stderr } = await startSchism(words.split(' '), { cwd }).child
  expect(exitCode, stderr).toBe(1)
  expect(stderr).toContain('\\u001b[2J connecting with {env:SCHISM_PASSWORD}')
  expect(stdout + stderr).not.toContain(SECRET)
  expect(listLeaks(join(cwd, 'results'))).toEqual([])

  const stored = `test ./store.mjs --backend sim -o password=${SECRET} --time-limit 1`
  await run({}, ...stored.split(' '))
  const { id } = JSON.parse(read('runs/latest/run.json'))
  const server = startSchism(['serve', '--port', '0', '--quiet'], { cwd })
  try {
    await server.awaitText(/^http.*\n/)
    const paths = ['api/runs', `api/runs/${id}`, `runs/${id}/report`, `runs/${id}/files/history.jsonl`]
    const url = server.printed().trim()
    const welcome = await fetch(url, { redirect: 'manual' })
    const headers = { cookie: welcome.headers.get('set-cookie')!.split(';')[0]! }
    const pages = await Promise.all(paths.map(async (path) => (await fetch(new URL(path, url), { headers })).text()))
    expect(pages.at(-1)).toMatch(/"error":"refused \{env:\w+\} for \*{3}1\*{3}"/)
    expect(pages.filter(isLeak)).toEqual([])
  } finally {
    server.child.kill()
    await server.child
  }
})

test('the JUnit file of a hunt shows a variable name in place of a password, even one too short to mask', async () => {
  const hunt = 'hunt ./store.mjs --backend sim --time-limit 1 --faults none'
  const more = '-o password=pw1 --runs 1 --jobs 1 --junit results/hunt.xml'
  await run({}, ...`${hunt} ${more}`.split(' '))
  const junit = read('hunt.xml').replaceAll('&apos;', "'")
  expect(junit).toContain(`npx schism ${hunt} --option 'password={env:SCHISM_PASSWORD}' --runs 1"`)
  expect(junit).not.toContain('pw1')
})

test('a worker refuses runs that need an environment variable it does not have', () => {
  const userSystem = { program: 'node {env:IN_COMMAND} {env:MISTYPED}', workload: 'echo' }
  const options = { password: '{env:IN_OPTION}' }
  const runs = [{ system: 'a', userSystem, options, variables: { IN_FILE: null, PLAIN: 'yes' } }]
  const needed = ['IN_COMMAND', 'IN_OPTION', 'IN_FILE']
  for (const name of [...needed, 'PLAIN']) process.env[name] = 'x'
  const inputs = { ...readInputs([]), variables: listNeededVariables(runs) }
  expect(inputs.variables).toEqual(needed)
  expect(describeInputMismatch(inputs)).toBeUndefined()
  delete process.env.IN_OPTION
  expect(describeInputMismatch(inputs)).toContain('variable IN_OPTION is not set there')
})

// Each case uses a different password, because this process remembers and masks the passwords of earlier commands.
test.each([
  'test --hosts postgres://app:a,marked-1@db:5432 --client postgres',
  'test --hosts db:1 --client etcd:marked-2',
  'test postgres://app:marked-3@db',
  'test raft --backend sim --queue rediz://marked-4@db',
  `check ${ESCAPE}.jsonl`,
])('the error for %j contains no password and no escape sequence', async (line) => {
  const { exitCode, output } = await run({}, ...line.split(' '))
  expect(exitCode).toBe(254)
  expect(output).not.toContain('marked-')
})
