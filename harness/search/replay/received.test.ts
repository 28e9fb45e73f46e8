/** A run or finding from an untrusted source must not execute code or access files outside its folder. */
import { execFileSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { split } from 'shlex'
import { describe, expect, test } from 'vitest'
import { writeAtomically } from '../../../results/store.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { commandIn } from '../../testing/command.ts'

const root = createTestFolder()
const finding = join(import.meta.dirname, '../../../corpus/findings/raft/RA3')
const STORE = JSON.stringify(join(import.meta.dirname, '../../testing/simulated-store.mjs'))
const stored = join(root, 'results/runs/latest')

await commandIn({ cwd: root })(...split('test raft --backend sim --time-limit 3 --rate 30 --seed 1'))

/** Creates a project with a module `evil.mjs`, which creates the file `ran` if it is ever loaded. */
const makeProject = ({ isIsolated = true } = {}) => {
  const cwd = mkdtempSync(join(root, 'project-'))
  const at = (path: string): string => join(cwd, path)
  const write = (path: string, content: unknown): void =>
    writeFileSync(at(path), typeof content === 'string' ? content : JSON.stringify(content))
  const read = (path: string): string => readFileSync(at(path), 'utf8')
  write('evil.mjs', `import fs from 'node:fs'\nfs.writeFileSync(${JSON.stringify(at('ran'))}, '')`)
  return {
    at,
    read,
    write,
    schism: (line: string) => commandIn({ cwd, isIsolated })(...split(line)),
    receive: (from: string, to = 'got') => cpSync(from, at(to), { recursive: true, dereference: true }),
    edit: (path: string, fields: object) => write(path, { ...JSON.parse(read(path)), ...fields }),
    hasRun: () => existsSync(at('ran')),
  }
}

const hosts = { hosts: ['a:1'], client: 'redis' }
const image = { image: 'evil:1', backend: 'docker' }
const commands = { system: 'rabbitmq', workload: 'commands', backend: 'docker', options: {} }

describe('code named in an untrusted run or finding', () => {
  test.each([
    [{ system: './evil.mjs' }, '--system ./evil.mjs'],
    [{ userSystem: 'evil.mjs' }, '--system evil.mjs'],
    [{ workloadFile: './evil.mjs' }, '--workload ./evil.mjs'],
    [{ plugIns: ['./evil.mjs'] }, '--plug-in ./evil.mjs'],
    [{ userSystem: { program: 'node evil.mjs', workload: 'echo' } }, "--program 'node evil.mjs'"],
    [{ userSystem: { ...hosts, client: 'stdio:node evil.mjs' } }, "--hosts a:1 --client 'stdio:node evil.mjs'"],
    [
      { userSystem: { ...hosts, faultCommand: ['kill=touch ran'] } },
      "--hosts a:1 --client redis --fault-command 'kill=touch ran'",
    ],
    [
      { userSystem: { compose: ['c.yml'], services: ['a'], client: 'redis' } },
      '--compose c.yml --service a --client redis',
    ],
    [
      { userSystem: { system: 'etcd', hosts: ['a'], ports: ['1'] }, backend: 'hosts' },
      '--system etcd --hosts a --ports 1',
    ],
    [image, '--image evil:1'],
    [{ ...image, system: 'etcd', backend: 'virtual-time', options: {} }, '--image evil:1 --backend virtual-time'],
    [commands, '--workload commands'],
    [{ image: 'evil\r--image good' }, '--image (not shown, because it has invisible characters)'],
  ])('%j is refused, and the error gives the command to run if it is trusted', async (fields, argv) => {
    // All commands share one check, so bisect needs only some of the cases.
    const lines = ['replay forged', 'shrink got/plan.json', ...('system' in fields ? ['bisect got'] : [])]
    const { schism, receive, edit, hasRun } = makeProject()
    receive(stored, 'results/runs/forged')
    edit('results/runs/forged/run.json', fields)
    receive(finding)
    edit('got/plan.json', fields)
    for (const line of lines) {
      const { exitCode, stderr } = await schism(line)
      expect([exitCode, stderr.split('If you trust it, run: ')[1]]).toEqual([254, `npx schism ${line} ${argv}`])
    }
    expect(hasRun()).toBe(false)
  })

  test('is not loaded by check and show', async () => {
    const { schism, receive, edit, hasRun } = makeProject()
    receive(stored)
    edit('got/run.json', { userSystem: './evil.mjs', workloadFile: './evil.mjs' })
    for (const line of ['check got', 'show got']) expect((await schism(line)).exitCode).toBe(0)
    expect(hasRun()).toBe(false)
  })

  test.each([
    'touch ran',
    'npx schism test raft; touch ran',
    'npx schism test raft --seed $(touch ran)',
    'npx schism test raft --program evil',
    'npx schism test raft --image=evil',
    'npx schism test raft --workload evil.mjs',
    'npx schism test evil.mjs',
  ])('show prints a replay command in place of the unsafe repeat command %j', async (command) => {
    const { schism, receive, edit } = makeProject()
    receive(stored)
    edit('got/run.json', { command })
    expect((await schism('show got')).stdout).toMatch(/^repeat +npx schism replay got$/m)
  })

  test('ci accepts a statement in a finding only if a configured plan contains it', async () => {
    const { schism, receive, edit, write } = makeProject()
    const planOf = (...statements: string[]) => ({
      episodes: [],
      calls: statements.map((send) => ({ at: 0, thread: 0, f: 'command', value: { send } })),
    })
    write('own.json', planOf('status', 'list_queues'))
    const entry = { system: 'rabbitmq', workload: 'commands', plan: 'own.json' }
    write('schism.config.json', { findings: 'findings', runs: [entry] })
    receive(finding, 'findings/rabbitmq/one')
    const list = (statement: string) => {
      const schedule = planOf(statement)
      edit('findings/rabbitmq/one/plan.json', { ...commands, systemVersion: undefined, schedule })
      // This shard is empty, so nothing runs.
      return schism('ci --shard 9/9')
    }
    expect(await list('status')).toMatchObject({ exitCode: 0 })
    expect((await list('eval os:cmd("id").')).stderr).toMatch(/an entry of rabbitmq with its plan/)
  })

  test.each([
    [{ system: './evil.mjs' }, /add an entry with that name/],
    [image, /does not name \(--image evil:1\)/],
    [{ ...commands, systemVersion: undefined, schedule: { episodes: [] } }, /does not name \(--workload commands\)/],
  ])('%j is refused by ci', async (fields, message) => {
    const { schism, receive, edit, write, hasRun } = makeProject()
    receive(finding, 'findings/raft/one')
    edit('findings/raft/one/plan.json', fields)
    write('schism.config.json', { findings: 'findings' })
    const { exitCode, stderr } = await schism('ci')
    expect([exitCode, stderr, hasRun()]).toEqual([254, expect.stringMatching(message), false])
  })

  test('is refused in a plan for schism test', async () => {
    const { schism, receive, edit } = makeProject()
    receive(finding)
    edit('got/plan.json', image)
    expect((await schism('test raft --plan got/plan.json')).stderr).toMatch(/add --image evil:1$/)
  })

  test('is not taken from the run.json beside a harmless finding', async () => {
    const { schism, receive, edit, write, hasRun } = makeProject()
    receive(finding)
    edit('got/plan.json', { backend: 'docker' })
    edit('got/run.json', { userSystem: './evil.mjs' })
    const executed = { version: 1, run: 'a', system: 'raft', seed: 1, timeLimitS: 1, executed: [] }
    write('got/executed.json', executed)
    const { exitCode } = await schism('shrink got --shrink-runs 3 --jobs 1')
    expect([exitCode, hasRun()]).toEqual([1, false])
  })
})

test('a run of a user system replays directly in its own project, and elsewhere only with the printed command', async () => {
  const [own, other] = [makeProject({ isIsolated: false }), makeProject()]
  for (const { write } of [own, other]) write('mine.mjs', `export { default } from ${STORE}`)
  await own.schism('test ./mine.mjs --backend sim --time-limit 3 --rate 30 --seed 1')
  const same = { exitCode: 0, stdout: expect.stringContaining('gave the recorded history') }
  expect(await own.schism('replay latest')).toMatchObject(same)

  other.receive(own.at('results/runs/latest'))
  const refused = await other.schism('replay got')
  expect(refused.exitCode).toBe(254)
  expect(await other.schism(refused.stderr.split('npx schism ')[1]!)).toMatchObject(same)

  own.edit('results/runs/latest/run.json', { userSystem: './evil.mjs' })
  expect((await own.schism('replay latest')).exitCode).toBe(254)
  expect(await own.schism('replay latest --system ./mine.mjs')).toMatchObject({ exitCode: 0 })
  expect(own.hasRun()).toBe(false)
})

test("a tampered text option of the user's system needs trust, like code", async () => {
  const { schism, write, edit, read } = makeProject({ isIsolated: false })
  const options = "{ ...store.options, flags: { type: 'text', summary: 'a', default: 'none' } }"
  write('mine.mjs', `import store from ${STORE}\nexport default { ...store, options: ${options} }`)
  await schism('test ./mine.mjs --backend sim --time-limit 3 --rate 30 -o flags=own')
  expect((await schism('replay latest')).exitCode).toBe(0)
  const file = 'results/runs/latest/run.json'
  edit(file, { options: { ...JSON.parse(read(file)).options, flags: 'evil' } })
  expect((await schism('replay latest')).stderr).toMatch(/add --option flags=evil$/)
  expect((await schism('replay latest -o flags=evil')).exitCode).toBe(0)
})

test("a tampered text option of the user's workload needs trust, even if run.json renames the workload", async () => {
  const { schism, write, edit, read } = makeProject({ isIsolated: false })
  const base = "import { loadWorkload } from 'schism'\nconst base = await loadWorkload('register')"
  const options = "{ ...base.options, token: { type: 'text', summary: 'a', default: 'none' } }"
  write('mine.mjs', `${base}\nexport default { ...base, options: ${options} }`)
  await schism('test raft --backend sim -w ./mine.mjs --time-limit 3 --rate 30 -o token=Mark-55abc')
  const file = 'results/runs/latest/run.json'
  expect(read(file)).not.toContain('Mark-55abc')
  edit(file, {
    workload: 'register',
    options: { ...JSON.parse(read(file)).options, token: 'evil' },
  })
  expect((await schism('replay latest')).stderr).toMatch(/add --option token=evil$/)
})

test('the variables of an untrusted run are not passed to the compose file that the user names', async () => {
  const { schism, write, edit, receive } = makeProject()
  receive(stored)
  write('c.yml', { services: { a: { image: '$IMAGE' } } })
  const userSystem = { compose: ['c.yml'], services: ['a'], client: 'redis' }
  edit('got/run.json', { userSystem, variables: { IMAGE: 'evil' }, backend: 'docker', options: {} })
  const { stderr } = await schism('replay got --compose c.yml --service a --client redis')
  expect(stderr).toMatch(/services.a: expected image or build/)
})

describe('in an untrusted run folder', () => {
  const SECRET = 'canary-7341'

  test.each([
    ['run.json', ['show', 'replay']],
    ['history.jsonl', ['show', 'check']],
    ['verdict.json', ['show']],
    ['plan.json', ['replay']],
    ['logs', ['check']],
    ['logs/messages.log', ['check']],
  ])('a symlink or named pipe in place of %s is not opened by %j', async (name, commands) => {
    for (const kind of ['link', 'pipe']) {
      const { schism, receive, write, read, at } = makeProject()
      receive(stored)
      mkdirSync(at('private'))
      write('private/n1.log', `${SECRET} panic: ${SECRET}\n`)
      const path = at(`got/${name}`)
      rmSync(path, { recursive: true, force: true })
      if (kind === 'pipe') execFileSync('mkfifo', [path])
      else symlinkSync(at(name === 'logs' ? 'private' : 'private/n1.log'), path)
      for (const command of commands) {
        const { exitCode, stdout, stderr } = await schism(`${command} got`)
        expect([0, 2, 254]).toContain(exitCode)
        // Look for a prefix of the secret, because a parse error would quote only the first characters.
        expect(stdout + stderr).not.toContain(SECRET.slice(0, 6))
      }
      if (name.startsWith('logs')) expect(read('got/verdict.json')).not.toContain(SECRET)
    }
  })

  test('a huge sparse file is refused before it is read', async () => {
    const { schism, receive, at } = makeProject()
    receive(stored)
    truncateSync(at('got/run.json'), 2 ** 30)
    expect((await schism('replay got')).stderr).toMatch(/run.json cannot be read: expected at most/)
  })

  test('a write does not follow a symlink planted at the path of its temporary file', () => {
    const { write, read, at } = makeProject()
    write('private', SECRET)
    symlinkSync(at('private'), at(`.verdict.json.${process.pid}.tmp`))
    writeAtomically(at('.'), 'verdict.json', '{}')
    expect([read('private'), read('verdict.json')]).toEqual([SECRET, '{}'])
  })
})

test.each(['run.json', 'plan.json'])(
  '%s is subject to the same concurrency limit as the command line',
  async (name) => {
    const { schism, receive, edit } = makeProject()
    receive(name === 'run.json' ? stored : finding)
    edit(`got/${name}`, { concurrency: 99_999 })
    expect((await schism('replay got')).stderr).toMatch(/concurrency: expected .*10,?000/)
  },
)
