/** `schism replay`: plays a run or a finding again in the deterministic machine, stops it for a look inside, or branches from it. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { BRANCHES, type BranchesRecord, describeBranches } from '../../results/machine.ts'
import { formatReplayCommand } from '../../results/report/console.ts'
import { files, writeWhole } from '../../results/store.ts'
import { monotonicMs } from '../clock.ts'
import { withTempFolder } from '../cluster/docker/temp-folder.ts'
import { EnvironmentError, type ExitCode, exitCodes, UsageError } from '../errors.ts'
import { findFirst } from '../hunt/players.ts'
import { judgeRun } from '../judge/judge.ts'
import { combineVerdicts } from '../judge/verdict-exit.ts'
import { exploreBranches } from '../replay/branches.ts'
import { MachineShell, readCommand } from '../replay/shell.ts'
import { findStop, parseStopAt, readHistoryLines, type StopAt } from '../replay/stop-at.ts'
import { Progress } from '../run/progress.ts'
import { type RunOptions, type RunResult, runTest } from '../run/run.ts'
import { createMachine } from '../user-systems/resolve.ts'
import { listChangedInputs, type MachineOptions } from '../vm/machine.ts'
import { type Arguments, type Command, printJson, valueOption } from './command.ts'
import { type OpenedRun, openRecorded, recordedOptions } from './recorded.ts'

export const replayCommand: Command = {
  command: 'replay <finding>',
  describe: 'play a run of the deterministic machine again, exactly; stop it and look inside',
  positional: {
    finding: { describe: 'folder of a finding or a run, ID of a run or a part of it, or latest' },
  },
  options: {
    repeat: valueOption('replay N times and compare the histories'),
    'stop-at': valueOption(
      'stop and open a shell at a time (8.06s), an event (event:12) or a log line (log:PATTERN)',
    ),
    exec: valueOption('with --stop-at: run this command instead of a shell'),
    gdb: valueOption("with --stop-at: open QEMU's gdb stub on this port of 127.0.0.1"),
    branch: {
      type: 'boolean',
      describe: 'find when the violation became inevitable, and plot it in the report',
    },
    budget: valueOption('with --branch: time limit for the branches; default: 10m'),
    ...recordedOptions,
  },
  examples: [
    ['replay latest', 'the same history, byte for byte'],
    ['replay latest --stop-at 8.06s', 'a shell in the machine, with all nodes stopped'],
    ['replay latest --branch --budget 10m', 'the moment after which every branch fails'],
  ],
  interrupted: 'interrupted: ending the machine',
  run: replay,
}

async function replay(args: Arguments, signal: AbortSignal): Promise<ExitCode> {
  const isGiven = (name: string): boolean => args.texts(name).length > 0
  const [mode, other] = ['stop-at', 'branch', 'repeat'].filter(isGiven)
  if (other !== undefined) throw new UsageError(`--${mode}: cannot be combined with --${other}`)
  if (mode === 'stop-at' && isGiven('json'))
    throw new UsageError('--stop-at: cannot be combined with --json')
  for (const [name, needed] of Object.entries({
    exec: 'stop-at',
    gdb: 'stop-at',
    budget: 'branch',
  }))
    if (isGiven(name) && mode !== needed)
      throw new UsageError(`--${name}: only works with --${needed}`)
  const stop = mode === 'stop-at' ? parseStopAt(args.text('stop-at')!) : undefined
  const text = args.text('finding')!
  const opened = await openRecorded(text, args, signal)
  const { cluster, system } = opened.recorded.request
  if (cluster !== 'vm')
    throw new UsageError(
      `${text}: was not run with --cluster vm; ` +
        (opened.found.system.program === undefined
          ? `"schism reproduce ${text}" searches for its violation in the machine`
          : `"schism test ${system} --cluster sim --plan FILE" replays a reference system`),
    )
  try {
    if (stop !== undefined)
      return await lookInside(opened, stop, args, await readCommand(args.text('exec')))
    return await (args.flag('branch') ? branch(opened, args) : repeat(opened, args))
  } catch (error) {
    if (signal.aborted) return exitCodes.interrupted
    throw error
  }
}

const play = async (
  opened: OpenedRun,
  machine: MachineOptions = {},
  more: Partial<RunOptions> = {},
): Promise<RunResult> => {
  const environment = await createMachine(opened.found, { progress: opened.printLine, ...machine })
  const run = { ...opened.plan(), command: formatReplayCommand(opened.recorded.folder) }
  return runTest({ ...opened, run, environment, ...more })
}

/** The recorded history is of other inputs. */
const OUTDATED = Symbol('outdated')

const silent = () => ({ progress: new Progress('quiet') })

/** Says where a replay leaves the recorded history; undefined if it never does. */
const describeDivergence = (
  { recorded }: OpenedRun,
  from: string,
  { folder, run }: RunResult,
  isWhole = true,
) => {
  const [before, now] = [readHistoryLines(from), readHistoryLines(folder)]
  const at = (isWhole && before.length > now.length ? before : now).findIndex(
    (_, nth) => before[nth] !== now[nth],
  )
  if (at === -1) return undefined
  const changed = listChangedInputs(recorded.request.machine?.inputs, run.machine?.inputs)
  const why = changed.length === 0 ? '' : `; these inputs have changed: ${changed.join(', ')}`
  return `the history differs from the recorded one from event ${at} on${why}`
}

const repeat = async (opened: OpenedRun, args: Arguments): Promise<ExitCode> => {
  const { recorded, threads, signal, printLine } = opened
  const times = args.whole('repeat', 1, 1000) ?? 1
  const results: RunResult[] = []
  await findFirst(
    Array(times).keys(),
    threads,
    () => signal.aborted,
    async () => {
      results.push(await play(opened, {}, times > 1 ? silent() : {}))
      if (times > 1)
        printLine(`replay ${results.length} of ${times}: ${results.at(-1)!.verdict.outcome}`)
      return undefined
    },
  )
  const { folder, reportText } = results[0]!
  const hasHistory = existsSync(join(recorded.folder, files.history))
  // A replay that failed or was interrupted has no history to compare.
  const ended = results.filter(
    ({ verdict }) => !['environment', 'interrupted'].includes(verdict.outcome),
  )
  const differences = ended.flatMap(
    (one) => describeDivergence(opened, hasHistory ? recorded.folder : ended[0]!.folder, one) ?? [],
  )
  const identical = ended.length - differences.length
  const verdicts = results.map(({ verdict }) => verdict)
  if (args.flag('json')) printJson({ folder, results: verdicts, identical })
  else {
    console.log(reportText.text)
    if (ended.length > (hasHistory ? 0 : 1))
      console.log(
        `\n${identical} of ${ended.length} replays gave the ${hasHistory ? 'recorded' : 'same'} history, byte for byte`,
      )
    if (differences.length > 0) console.log(differences[0])
  }
  const { code } = combineVerdicts(verdicts, undefined)
  const isExact = ended.every(
    (one) => describeDivergence(opened, ended[0]!.folder, one) === undefined,
  )
  if (isExact || signal.aborted) return code
  console.error('schism: the replays differ from each other')
  return exitCodes.environment
}

/** @param known a folder with the history of this run on this machine, if not the recorded one */
const lookInside = async (
  opened: OpenedRun,
  stop: StopAt,
  args: Arguments,
  command: string | undefined,
  known = opened.recorded.folder,
): Promise<ExitCode> => {
  const { recorded, printLine, signal } = opened
  const gdbPort = args.whole('gdb', 1, 65_535)
  const playFirst = async (): Promise<ExitCode> => {
    printLine('playing the run once, to find that instant')
    return withTempFolder(async (store) => {
      const { folder } = await playToEnd({ ...opened, store })
      return lookInside(opened, stop, args, command, folder)
    })
  }
  if (!existsSync(join(known, 'log' in stop ? files.logs : files.history))) return playFirst()
  const { says, ...requests } = findStop(stop, known)
  const ended = new AbortController()
  const onChangedInputs = () => known === recorded.folder && ended.abort(OUTDATED)
  const progress = new Progress(args.flag('quiet') ? 'quiet' : 'loud')
  const onStop = (): void => {
    progress.printLine(`stopped at ${says}`)
    if (command === undefined)
      progress.printLine(
        'All nodes are stopped. Try "docker ps", "docker exec -it NAME bash" or "gdb -p PID"; "exit" or Ctrl-] ends the machine.',
      )
    progress.mute()
  }
  const shell = new MachineShell({ command, gdbPort, onStop, onEnd: () => ended.abort() })
  await withTempFolder(async (store) => {
    const more = { store, progress, signal: AbortSignal.any([signal, ended.signal]) }
    const result = await play(opened, { ...requests, shell, onChangedInputs }, more)
    signal.throwIfAborted()
    if (ended.signal.reason === OUTDATED) return
    if (!shell.hasStopped)
      throw new EnvironmentError(result.verdict.problems[0] ?? `the run ended before ${says}`)
    const difference = describeDivergence(opened, known, result, false)
    if (difference !== undefined && shell.exitCode !== undefined)
      console.error(`schism: ${difference}`)
  })
  if (ended.signal.reason === OUTDATED) return playFirst()
  if (command === undefined || shell.exitCode === 0) return exitCodes.valid
  console.error(`schism: the command in the machine ended with ${shell.exitCode ?? 'the machine'}`)
  return exitCodes.unknown
}

const playToEnd = async (opened: OpenedRun): Promise<RunResult> => {
  const result = await play(opened, {}, silent())
  opened.signal.throwIfAborted()
  if (result.verdict.outcome === 'environment')
    throw new EnvironmentError(result.verdict.problems[0]!)
  return result
}

const branch = async (opened: OpenedRun, args: Arguments): Promise<ExitCode> => {
  const { recorded, threads, printLine, signal, budget } = opened
  const budgetMs = args.durationMs('budget') ?? 600_000
  printLine('playing the run itself')
  const { folder, verdict } = await playToEnd(opened)
  const anomaly = verdict.anomalies.find(({ type }) => type === (recorded.anomaly ?? type))?.type
  if (anomaly === undefined)
    throw new UsageError(
      `--branch: expected a run with a violation, but its outcome is "${verdict.outcome}"`,
    )
  const over = AbortSignal.any([signal, AbortSignal.timeout(budgetMs)])
  const end = monotonicMs() + budgetMs
  const moments = await exploreBranches({
    endS: Math.ceil(JSON.parse(readHistoryLines(folder).at(-1)!).time / 1e6) / 1000,
    threads,
    isOver: () => signal.aborted || monotonicMs() >= end,
    play: (atS, seed) =>
      withTempFolder(async (store) => {
        const played = await play(
          opened,
          { branch: { atNs: atS * 1e9, seed } },
          { ...silent(), store, signal: over },
        )
        const { outcome, anomalies, problems } = played.verdict
        if (outcome === 'environment') printLine(`branch at ${atS} s: ${problems[0]}`)
        if (outcome === 'interrupted' || outcome === 'environment') return undefined
        const shows = anomalies.some(({ type }) => type === anomaly)
        printLine(`branch at ${atS} s: ${shows ? '' : 'no '}${anomaly}`)
        return shows
      }),
  })
  const branches: BranchesRecord = { version: 1, anomaly, moments }
  writeWhole(folder, BRANCHES, `${JSON.stringify(branches, null, 2)}\n`)
  await judgeRun({ path: folder, verdict }, budget, 'report')
  if (args.flag('json')) printJson({ folder, results: [verdict], branches })
  else {
    for (const { atS, violations, runs } of moments)
      console.log(
        `${atS.toFixed(3).padStart(9)} s  ${'#'.repeat(Math.round((20 * violations) / runs)).padEnd(20, '.')}  ${violations} of ${runs}`,
      )
    console.log(`\n${describeBranches(branches)}\nreport: ${join(folder, files.report)}`)
  }
  return signal.aborted ? exitCodes.interrupted : exitCodes.violation
}
