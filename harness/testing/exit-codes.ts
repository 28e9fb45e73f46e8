/**
 * The table of exit codes in docs/reference/commands.md: every command that executes runs, in every scenario. The
 * tested system is a user's file in the simulation.
 */
import { cpSync, existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { beforeAll, describe, expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from './command.ts'
import { queueEnv, startSchism } from './queue.ts'

/** A scenario for a run. lin-kv-node.mjs describes the modes. */
interface Scenario {
  readonly mode: string
  readonly parameters?: Readonly<Record<string, string>>
  readonly store?: string
  readonly isInterrupted?: true
  /** The exit code of all commands but `bisect`. */
  readonly code: number
  /**
   * The exit code of `bisect` if the newest commit has this scenario. Only the finding's own anomaly makes a commit
   * bad.
   */
  readonly bisect: number
}

const scenarios: Readonly<Record<string, Scenario>> = {
  valid: { mode: 'correct', code: 0, bisect: 2 },
  violation: { mode: 'lose-writes', code: 1, bisect: 0 },
  'all unknown': { mode: 'refuse-writes', parameters: { faults: 'none' }, code: 2, bisect: 2 },
  'dead system': { mode: 'die', code: 1, bisect: 2 },
  crash: { mode: 'crash', code: 1, bisect: 2 },
  garbage: { mode: 'garbage', code: 1, bisect: 2 },
  'fault without effect': {
    mode: 'correct',
    parameters: { plan: 'idle.json' },
    code: 2,
    bisect: 2,
  },
  'infrastructure failure': { mode: 'never-start', code: 253, bisect: 253 },
  'unusable store': { mode: 'correct', store: 'a-file', code: 254, bisect: 254 },
  'Ctrl-C': {
    mode: 'correct',
    parameters: { 'time-limit': '1h' },
    isInterrupted: true,
    code: 130,
    bisect: 130,
  },
}

/** The folder of the current test file. Test files share this module. */
let cwd: string
let count = 0

const listParameters = ({ parameters }: Scenario) =>
  Object.entries({
    nodes: '1',
    concurrency: '2',
    rate: '50',
    'time-limit': '1',
    'operation-timeout': '1',
    'recovery-timeout': '2',
    ...parameters,
  })

const describeRun = (scenario: Scenario): readonly string[] => [
  ...['./store.mjs', '--backend', 'sim', '--option', `mode=${scenario.mode}`],
  ...listParameters(scenario).flatMap(([name, value]) => [`--${name}`, value]),
  '--seed=1',
]

const writeConfig = (scenario: Scenario): string => {
  const parameters = listParameters(scenario).map(([name, value]) => [
    name.replace(/-(.)/, (_, letter) => letter.toUpperCase()),
    value,
  ])
  const system = { system: './store.mjs', backend: 'sim', options: { mode: scenario.mode } }
  const entry = { ...system, ...Object.fromEntries(parameters) }
  writeFileSync(join(cwd, 'config.json'), JSON.stringify({ retries: 1, again: 1, runs: [entry] }))
  return 'config.json'
}

/** The environment in which the system creates a file when a run begins. */
export const announceStarts = (folder: string) => ({ STARTED_FILE: join(folder, 'started') })

/** Runs a command in this process, or in a child process if it is to get a real signal. */
const execute = async (scenario: Scenario, args: readonly string[], isSignalReal = false) => {
  // A real `bisect` starts new processes for each commit. With a queue, that is up to the worker.
  const isIsolated = args[0] === 'bisect' && scenario === scenarios.violation && !args.includes('--queue')
  if (!scenario.isInterrupted) return commandIn({ cwd, env: queueEnv, isIsolated })(...args)
  const { STARTED_FILE } = announceStarts(cwd)
  rmSync(STARTED_FILE, { force: true })
  const hasStarted = () => existsSync(STARTED_FILE)
  const env = { ...queueEnv, STARTED_FILE }
  if (!isSignalReal) return commandIn({ cwd, env, shouldInterrupt: hasStarted })(...args)
  const { child } = startSchism(args, { cwd, env })
  await expect.poll(hasStarted, { timeout: 300_000 }).toBe(true)
  child.kill('SIGINT')
  return child
}

const recorded = new Map<Scenario, string>()

/** @returns the folder of a run with this scenario */
const record = async (scenario: Scenario): Promise<string> => {
  if (!recorded.has(scenario)) {
    const store = `recorded-${count++}`
    await execute(scenario, ['test', ...describeRun(scenario), '--store', store])
    recorded.set(scenario, join(store, 'latest'))
  }
  return recorded.get(scenario)!
}

/** The run to bisect. It reads its mode from the checked-out commit. */
const finding: Scenario = { ...scenarios.violation!, mode: '@mode' }

/** Builds the arguments for a hunt or campaign. To be interrupted, it gets many short runs. */
const describeSearch = (scenario: Scenario): readonly string[] =>
  scenario.isInterrupted
    ? describeRun({ ...scenario, parameters: {} })
    : [...describeRun({ parameters: { faults: 'pause' }, ...scenario }), '--runs=2', '--shrink-runs=0']

const commands: Readonly<Record<string, (scenario: Scenario) => Promise<readonly string[]>>> = {
  test: async (scenario) => ['test', ...describeRun(scenario)],
  hunt: async (scenario) => ['hunt', ...describeSearch(scenario)],
  campaign: async (scenario) => ['hunt', '--all', ...describeSearch(scenario)],
  ci: async (scenario) => ['ci', writeConfig(scenario)],
  replay: async (scenario) => ['replay', await record(scenario)],
  bisect: async ({ mode, isInterrupted }) => {
    const runs = `--runs=${isInterrupted ? 10_000 : 3}`
    return ['bisect', await record(finding), `--commits=old..${mode}`, runs]
  },
}

const git = (...args: readonly string[]) =>
  execa('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...args], { cwd })

const commitMode = async (mode: string, tag = mode): Promise<void> => {
  writeFileSync(join(cwd, 'mode'), mode)
  await git('add', 'mode', 'store.mjs')
  await git('commit', '--allow-empty', '-m', tag)
  await git('tag', tag)
}

const prepareFolder = async (): Promise<void> => {
  cwd = createTestFolder()
  recorded.clear()
  cpSync(join(import.meta.dirname, 'simulated-store.mjs'), join(cwd, 'store.mjs'))
  writeFileSync(join(cwd, 'a-file'), '')
  const neverFires = { when: { after: { ok: 1_000_000 } }, for: 0.1, fault: 'pause' }
  const episodes = [{ ...neverFires, plan: { targets: 'all' } }]
  writeFileSync(join(cwd, 'idle.json'), JSON.stringify({ episodes }))
  await git('init')
  await commitMode('correct', 'old')
  for (const mode of new Set(Object.values(scenarios).map((scenario) => scenario.mode))) {
    await git('checkout', '--detach', 'old')
    await commitMode(mode)
  }
  await git('checkout', 'lose-writes')
}

/**
 * The options that say where the runs execute. An interrupted simulation must have a process of its own, to be killed.
 */
type ExecutorOptions = Readonly<Record<'usual' | 'interrupted', readonly string[]>>

interface TableOptions {
  /** The commands that get Ctrl-C as a signal to a process of their own. */
  readonly realSignals?: readonly string[]
  /** Whether other tests already prove this cell. */
  readonly isProven?: (command: string, scenario: string) => boolean
}

/** Defines a test for each cell of the table. */
export const testExitCodes = (
  prepare: (cwd: string) => Promise<ExecutorOptions>,
  { realSignals = [], isProven }: TableOptions,
): void => {
  let executorOptions: ExecutorOptions

  beforeAll(async () => {
    await prepareFolder()
    executorOptions = await prepare(cwd)
  })

  describe.each(Object.entries(commands))('%s', (name, makeArguments) => {
    const cells = Object.entries(scenarios).filter(([scenario]) => !isProven?.(name, scenario))
    test.each(cells)('exits with the documented code in the scenario "%s"', async (_, scenario) => {
      const args = [
        ...(await makeArguments(scenario)),
        name === 'ci' ? '--output' : '--store',
        scenario.store ?? `store-${count++}`,
        ...executorOptions[scenario.isInterrupted ? 'interrupted' : 'usual'],
      ]
      const isSignalReal = realSignals.includes(name)
      const { exitCode, stdout, stderr } = await execute(scenario, args, isSignalReal)
      expect(exitCode, `${stdout}\n${stderr}`).toBe(name === 'bisect' ? scenario.bisect : scenario.code)
    })
  })
}
