/**
 * The real commands as users and programs call them: what each prints with `--json` is validated against its schema,
 * and the examples of every `--help` are run, or at least parsed where that would take containers or minutes.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { execa } from 'execa'
import { split as splitWords } from 'shlex'
import { beforeAll, describe, expect, test, vi } from 'vitest'
import { jsonOutputSchemas } from '../../results/archive/documents.ts'
import { sampleRun } from '../../results/report/sample.test-helper.ts'
import { createRunFolder, files, HistoryLog, writeRun, writeVerdict } from '../../results/store.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { cacheFolder } from '../base/cache-folder.ts'
import { markRunAsLive } from '../base/heartbeat.ts'
import { commandIn } from '../testing/command.ts'
import { chooseForceColor } from './colours.ts'
import { commands, loadCommands } from './commands.ts'
import { parseAndRun } from './parser.ts'

const root = join(import.meta.dirname, '..', '..')
const bin = join(root, 'bin', 'schism.mjs')
const folder = createTestFolder()
const store = join(folder, 'results', 'runs')

const options = {
  reject: false,
  cwd: folder,
  // This socket does not exist, so that these tests never reach a container engine.
  // With an empty cache, `doctor` would compile the supervisor.
  env: {
    DOCKER_HOST: 'unix:///nowhere/docker.sock',
    NO_COLOR: '1',
    HOME: folder,
    XDG_CACHE_HOME: dirname(cacheFolder('.')),
  },
} as const
const schism = commandIn(options)

const SAMPLE_ID = '20261121T045757-redis-sentinel-set-1-0038'

/** Writes the run and the histories that the examples of `--help` name. */
const writeSamples = (cwd: string): void => {
  const { run, verdict, history } = sampleRun('set', { seconds: 20 })
  const kept = createRunFolder(join(cwd, 'results', 'runs'), SAMPLE_ID)
  writeRun(kept, { ...run, id: SAMPLE_ID })
  writeVerdict(kept, { ...verdict, input: kept })
  const log = new HistoryLog(join(kept, files.history))
  for (const event of history) log.append(event)
  log.close()
  const events = [
    { type: 'invoke', process: 0, f: 'write', value: 1 },
    { type: 'ok', process: 0, f: 'write', value: 1 },
    { type: 'invoke', process: 0, f: 'read', value: null },
    { type: 'ok', process: 0, f: 'read', value: 1 },
  ]
  writeFileSync(join(cwd, 'history.jsonl'), events.map((one) => JSON.stringify(one)).join('\n'))
  writeFileSync(
    join(cwd, 'history.edn'),
    '{:type :invoke :process 0 :f :write :value 1}\n{:type :ok :process 0 :f :write :value 1}\n' +
      '{:type :invoke :process 0 :f :read :value nil}\n{:type :ok :process 0 :f :read :value 1}\n',
  )
  writeFileSync(
    join(cwd, 'txns.edn'),
    '{:type :invoke :process 0 :f :txn :value [[:append 1 1]]}\n' +
      '{:type :ok :process 0 :f :txn :value [[:append 1 1]]}\n' +
      '{:type :invoke :process 0 :f :txn :value [[:r 1 nil]]}\n' +
      '{:type :ok :process 0 :f :txn :value [[:r 1 [1]]]}\n',
  )
}

beforeAll(() => writeSamples(folder))

describe('--json prints a document that matches its schema', () => {
  const fits = (command: string, text: string): void => {
    const document = JSON.parse(text)
    // Parsing drops unknown fields, so equality shows that there are none.
    expect(jsonOutputSchemas[command]!.parse(document)).toEqual(document)
  }
  test.each([
    ['test', ['test', 'raft', '--backend', 'sim', '-o', 'bug=RA3', '--time-limit', '1', '--runs', '2']],
    ['hunt', ['hunt', 'raft', '--seeds', '1..2', '--time-limit', '2', '--jobs', '1']],
    ['check', ['check', 'history.jsonl', 'history.edn', '--witness']],
    ['check', ['check', `results/runs/${SAMPLE_ID}`]],
    ['convert', ['convert', 'history.edn', '--to', 'jsonl', '--output', 'converted.jsonl']],
    ['show', ['show']],
    ['show RUN', ['show', '0038']],
    ['show RUN OTHER', ['show', '0038', '20261121T0457']],
    ['list', ['list']],
    ['list', ['list', 'rules']],
    ['list', ['list', 'known-bugs']],
    ['list', ['list', 'seeded-bugs']],
    ['doctor', ['doctor']],
    ['init', ['init', 'stdio']],
  ])('for schism %s %j', async (command, args) => {
    const { stdout, stderr } = await schism(...args, '--json')
    expect(stderr).toBe('')
    fits(command, stdout)
  })

  test('for a hunt that finds a violation', async () => {
    const args =
      '--option bug=RA4 -w register -f partition --nodes 3 --rate 20 --time-limit 2 --shrink-runs 3 --jobs 1 --keep findings'.split(
        ' ',
      )
    const { exitCode, stdout } = await schism('hunt', 'raft', ...args, '--json')
    fits('hunt', stdout)
    expect([exitCode, Object.keys(JSON.parse(stdout))]).toEqual([1, expect.arrayContaining(['hunt', 'finding'])])
  })

  test('for ci and merge', async () => {
    const quick = { system: 'raft', workload: 'register', backend: 'sim', timeLimit: 2 }
    writeFileSync(join(folder, 'one.json'), JSON.stringify({ runs: [quick] }))
    fits('ci', (await schism('ci', 'one.json', '--output', 'shard', '--json')).stdout)
    fits('merge', (await schism('merge', 'shard', '--output', 'all', '--json')).stdout)
  })

  test('for serve, which can allow changes, reports a port in use and exits with 0 at Ctrl-C', async () => {
    const args = ['serve', '--port', '0', '--allow-changes', '--json']
    const serving = execa('node', [bin, ...args], options)
    const line = await new Promise<string>((done) => {
      serving.stdout.once('data', (data: Buffer) => done(String(data)))
    })
    fits('serve', line)
    const { url, port } = JSON.parse(line)
    const welcome = await fetch(url, { redirect: 'manual' })
    expect(welcome.status).toBe(303)
    const cookie = welcome.headers.get('set-cookie')!.split(';')[0]!
    const checked = await fetch(new URL(`/api/runs/${SAMPLE_ID}/check`, url), {
      method: 'POST',
      headers: { cookie, origin: new URL(url).origin },
    })
    expect(await checked.json()).toMatchObject({ verdict: { outcome: 'violation' } })
    const second = await schism('serve', '--port', String(port))
    expect([second.exitCode, second.stderr]).toEqual([
      253,
      `schism: cannot listen on port ${port} of 127.0.0.1: the port is in use; choose another with --port, or any free port with --port 0`,
    ])
    serving.kill('SIGINT')
    expect((await serving).exitCode).toBe(0)
  })

  test('for every command except node', () => {
    // The output of a node is its messages.
    const names = new Set(Object.keys(jsonOutputSchemas).map((usage) => usage.split(' ')[0]!))
    expect([...names, 'node'].toSorted()).toEqual(Object.keys(commands).toSorted())
  })
})

/** The exit codes of the examples that need neither containers nor minutes, in the order of `--help`. */
const exampleCodes = {
  check: [1, 0, 0, 0, 0],
  show: [0, 1, 1, 0],
  convert: [0, 0],
}

describe('the examples of --help', () => {
  test.each(Object.keys(commands))('of %s are valid', async (name) => {
    const command = await commands[name]!()
    expect(command.examples.length).toBeGreaterThan(0)
    for (const [example] of command.examples) {
      const run = vi.fn(async () => [])
      await parseAndRun(splitWords(example), [{ ...command, run }], new AbortController().signal)
      expect(run, example).toHaveBeenCalledOnce()
    }
  })

  test.each(Object.entries(exampleCodes))('of %s exit with %j', async (name, codes) => {
    // In a new folder, `latest` is the sample run with its violation.
    const cwd = createTestFolder()
    writeSamples(cwd)
    const { examples } = await commands[name]!()
    expect(examples).toHaveLength(codes.length)
    for (const [nth, [example]] of examples.entries()) {
      const { exitCode, stdout, stderr } = await commandIn({ cwd })(...splitWords(example))
      expect(exitCode, `${example}: ${stdout}${stderr}`).toBe(codes[nth])
    }
  })

  test('of ci and merge exit with 0', async () => {
    const tiny = {
      system: 'raft',
      workload: 'register',
      backend: 'sim',
      timeLimit: 2,
      seeds: 3,
      faults: 'none',
    }
    const text = JSON.stringify({ runs: [tiny] })
    writeFileSync(join(folder, 'schism.config.ts'), `export default ${text}`)
    writeFileSync(join(folder, 'gate.config.json'), text)
    const examples = (await commands.ci!()).examples.map(([example]) => example)
    const third = examples.find((example) => example.includes('--shard 1/3'))!
    const others = [2, 3].map((nth) => third.replace('1/3', `${nth}/3`).replace('ci-1', `ci-${nth}`))
    const gate = examples.filter((example) => example.includes('gate'))
    for (const example of [...gate, third, ...others]) {
      const { exitCode, stderr } = await schism(...splitWords(example))
      expect(exitCode, stderr).toBe(0)
    }
    const [[merge]] = (await commands.merge!()).examples as [[string, string]]
    const { exitCode, stdout } = await schism(...splitWords(merge))
    expect(exitCode).toBe(0)
    expect(stdout).toContain('reports in')
  })

  test('of test fail only because of the missing engine', async () => {
    const command = await commands.test!()
    const simple = command.examples.filter(([example]) => /^test [a-z]/.test(example))
    const real = simple.filter(([example]) => !example.includes('--backend sim'))
    expect(real.length).toBeGreaterThan(2)
    const ended = await Promise.all(real.map(([example]) => schism(...splitWords(example), '--quiet')))
    for (const { exitCode, stderr } of ended)
      expect([exitCode, stderr]).toEqual([253, expect.stringMatching(/no Docker engine answers/)])
  })
})

describe('the CLI', () => {
  test('FORCE_COLOR overrides NO_COLOR, and --no-color overrides FORCE_COLOR', async () => {
    const coloured = async (env: Record<string, string>, ...args: readonly string[]) => {
      const given = { ...options, env: { ...options.env, NO_COLOR: '', ...env } }
      const { stdout } = await execa('node', [bin, 'show', 'latest', '--quiet', ...args], given)
      return stdout.includes('\u001b[')
    }
    expect(
      await Promise.all([coloured({ NO_COLOR: '1', FORCE_COLOR: '1' }), coloured({ FORCE_COLOR: '1' }, '--no-color')]),
    ).toEqual([true, false])
  })

  test.each([
    [[], {}, undefined],
    [[], { NO_COLOR: '1' }, '0'],
    [[], { NO_COLOR: '' }, undefined],
    [[], { NO_COLOR: '1', FORCE_COLOR: '3' }, '3'],
    [['--no-color'], { FORCE_COLOR: '3' }, '0'],
    [['--no-color', '--color'], { NO_COLOR: '1' }, '1'],
    [['--', '--color'], {}, undefined],
  ])('%j with env %j sets FORCE_COLOR to %j', (args, env, force) => {
    expect(chooseForceColor(args, env)).toBe(force)
  })

  test('--verbose adds the stack trace to an error', async () => {
    const hasTrace = async (...more: readonly string[]) =>
      /\n +at /.test((await schism('show', 'nothing', ...more)).stderr)
    expect([await hasTrace(), await hasTrace('--verbose')]).toEqual([false, true])
  })

  test('--quiet still prints results', async () => {
    expect((await schism('show', '--quiet')).stdout.split('\n')).toContain(SAMPLE_ID)
    const { stdout } = await schism('show', '20261121T0457', '--quiet')
    expect(stdout).toMatch(/^VIOLATION {2}redis-sentinel lost [^\n]*(\n {11}[^\n]*)?$/)
    expect((await schism('check', 'history.jsonl', '--quiet')).stdout).toMatch(/^VALID[^\n]*$/)
  })

  test('show returns the exit code of the verdict, and 2 without a verdict', async () => {
    expect((await schism('show', '20261121T0457')).exitCode).toBe(1)
    const { run } = sampleRun('set', { seconds: 20 })
    writeRun(createRunFolder(join(folder, 'others'), 'killed'), { ...run, id: 'killed' })
    const { exitCode, stdout } = await schism('show', 'killed', '--store', 'others')
    expect(exitCode).toBe(2)
    // Where the lines break depends on the length of the folder's path.
    const text = stdout.replaceAll(/\s+/g, ' ')
    expect(text).toMatch(/^INTERRUPTED .* stopped before the first operation/)
    expect(text).toContain('history.jsonl cannot be read: no such file')
  })

  test('show tells a running test from a killed one, and prints a command that checks the rest', async () => {
    const killed = join(folder, 'cut', SAMPLE_ID)
    cpSync(join(store, SAMPLE_ID), killed, { recursive: true })
    rmSync(join(killed, 'verdict.json'))
    const show = async (...args: string[]) => (await schism('show', ...args, '--store', 'cut')).stdout
    const listOutcomes = async () => [
      JSON.parse(await show('--json')).runs[0].outcome,
      JSON.parse(await show(SAMPLE_ID, '--json')).outcome,
    ]
    {
      using _ = markRunAsLive(killed)
      expect(await listOutcomes()).toEqual(['unfinished', 'unfinished'])
    }
    expect(await listOutcomes()).toEqual(['interrupted', 'interrupted'])
    const text = await show(SAMPLE_ID)
    expect(text.replaceAll(/\s+/g, ' ')).toMatch(/^INTERRUPTED .* operations, and has not been checked/)
    expect(text).not.toMatch(/no violation|verdict covers/)
    expect((await schism(.../npx schism (check .*)/.exec(text)![1]!.split(' '))).exitCode).toBe(1)
  })

  test.each([
    [['show', '--store', '/nowhere'], /nowhere is not a store: no such folder/],
    [['serve', '--store', join(folder, 'history.jsonl')], /history\.jsonl is not a store/],
    [['show', '1999', '--store', store], /no run "1999"; "schism show" lists them/],
    [['replay'], /^too few arguments: expected schism replay <run>, as in "schism replay /],
    [['serve', '--port', '99999'], /--port 99999: expected an integer from 0 to 65535/],
    [['list', 'tcsh'], /^list tcsh: unknown; /],
    [['convert', 'history.edn', '--to', 'jsonl', '--json'], /--json: needs --output/],
    [['shwo', 'latest'], /unknown command "shwo"; did you mean "show"\?/],
    [['show', '--stor', 'x'], /unknown option --stor; did you mean "--store"\?/],
    [['show', '--colr', 'red'], /unknown option --colr; did you mean "--color"\?/],
    [['run', 'raft'], /^unknown command "run"; did you mean "test"\?$/],
    [['test', '--duration', '5'], /^unknown option --duration; did you mean "--time-limit"\?$/],
    [['test', '-seed', '5'], /^unknown option -seed; did you mean "--seed"\?$/],
    [['test', '--zzz'], /^unknown option --zzz; "schism test --help" lists the options$/],
    [['test', 'raft', '--time-limit', '2', 'min'], /write a duration as one word/],
    [['test', 'raft', '-f', 'kill', 'pause'], /separate the values by commas: -f kill,pause$/],
    [['test', '--backend', 'simulation'], /^--backend simulation: unknown; did you mean "sim"\?$/],
    [['test', 'compose.yaml'], /^compose.yaml: expected a test file that names this file/],
  ])('%j is rejected with a one-line error', async (args, says) => {
    const known = await loadCommands(args[0])
    const refused = await parseAndRun(args, known, new AbortController().signal).catch((error: Error) => error)
    expect(refused).toMatchObject({ message: expect.stringMatching(says) })
    expect(['UsageError', 'StoreError']).toContain((refused as Error).name)
    expect((refused as Error).message).not.toContain('\n')
  })
})

test('an older Node than the package asks for is refused in one line', async () => {
  const { engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const oldest = Number(engines.node.replace('>=', ''))
  const older = `--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${oldest - 1}.9.0'})`
  const { exitCode, stderr } = await execa('node', [older, bin, '--version'], options)
  expect(stderr).toBe(`schism: ${process.execPath} is Node ${oldest - 1}.9.0, expected Node ${oldest} or later`)
  expect(exitCode).toBe(253)
})
