/** `schism shrink`, and `schism reproduce RUN`: turn a run with a violation into a small finding that replays exactly. */
import { resolve } from 'node:path'
import type { Options } from 'yargs'
import { monotonicMs } from '../clock.ts'
import { EnvironmentError, type ExitCode, exitCodes, UsageError } from '../errors.ts'
import { ContainerPlayers, readTrial } from '../hunt/container-players.ts'
import { minimizeExactly, playVariant } from '../hunt/containers.ts'
import { findFirst } from '../hunt/players.ts'
import { playRunsHere } from '../hunt/run-place.ts'
import { describeSize } from '../hunt/size.ts'
import type { HuntTarget } from '../hunt/trial.ts'
import { violationOf } from '../hunt/violation.ts'
import { judgeRun } from '../judge/judge.ts'
import { listNearbyRuns } from '../replay/nearby-runs.ts'
import { runTest } from '../run/run.ts'
import { createEnvironment, createMachine } from '../user-systems/resolve.ts'
import { type Arguments, type Command, printJson, valueOption } from './command.ts'
import { type OpenedRun, openRecorded, recordedOptions } from './recorded.ts'

export const shrinkOptions: Readonly<Record<string, Options>> = {
  budget: valueOption(
    'time after which the search for a violation from containers starts no more runs',
    {
      default: '15m',
    },
  ),
  shrink: valueOption('time after which minimizing starts no more runs', { default: '15m' }),
  keep: valueOption('save the minimized run to this findings folder, such as findings'),
  ...recordedOptions,
}

export const shrinkCommand: Command = {
  command: 'shrink <run>',
  describe:
    'minimize the violation of a run to a finding that replays exactly; exits with 1 like that run',
  positional: {
    run: { describe: 'ID of a run or a part of it, latest, or the folder of a run or a finding' },
  },
  options: shrinkOptions,
  examples: [
    ['shrink latest --keep findings', 'after "schism test etcd --cluster vm" found a violation'],
  ],
  interrupted: 'interrupted: keeping the smallest run so far',
  run: (args, signal) => shrinkRun(args.text('run')!, args, signal),
}

/** A run in containers is first reproduced in the machine. */
export const shrinkRun = async (
  text: string,
  args: Arguments,
  signal: AbortSignal,
): Promise<ExitCode> => {
  const [budgetMs, shrinkMs] = [args.durationMs('budget')!, args.durationMs('shrink')!]
  const opened = await openRecorded(text, args, signal)
  const { found, printLine, threads } = opened
  const { result, violation } = await loadViolation(text, opened)
  const { run, proof } = violation
  const machine =
    run.cluster === 'sim' ? undefined : await createMachine(found, { progress: printLine })
  const containers = { abilities: [], words: found.words, variables: found.variables }
  const target: HuntTarget = {
    system: found.name,
    options: {},
    timeLimitS: run.timeLimitS,
    containers,
  }
  const place = playRunsHere(opened.found, { ...opened, machine })
  const players = new ContainerPlayers({ ...opened, target, place, hasSeeds: true })
  players.addResult(result)
  const keep = args.text('keep')
  const settings = { ...opened, target, players, shrinkMs, findings: keep && resolve(keep) }
  const begun = monotonicMs()
  const isOver = (): boolean => signal.aborted || monotonicMs() - begun > budgetMs
  const isExact = run.cluster === 'vm' || run.cluster === 'sim'
  if (!isExact)
    printLine(
      `searching the machine for another ${proof.anomaly.type}; in containers: ${proof.anomaly.summary}`,
    )
  const first = isExact
    ? violation
    : await findFirst(listNearbyRuns(violation), threads, isOver, (one) =>
        playVariant(one, proof.anomaly.type, settings),
      )
  const runs = players.played
  if (first === undefined) {
    players.removeCandidatesExcept(violation)
    if (args.flag('json')) printJson({ runs })
    else
      console.log(
        `no ${proof.anomaly.type} in ${runs} runs in the machine; a larger --budget tries more`,
      )
    return signal.aborted ? exitCodes.interrupted : exitCodes.unknown
  }
  printLine('minimizing')
  const hunted = { trials: { length: runs }, tookMs: monotonicMs() - begun }
  const { folder, finding, record, reportText } = await minimizeExactly(hunted, first, settings)
  if (args.flag('json'))
    printJson({ runs, candidates: players.played - runs, folder, finding, hunt: record })
  else {
    console.log(
      `${reportText.text}\n\nminimized: ${describeSize(record.before)} -> ${describeSize(record.after)}`,
    )
    if (finding !== undefined) console.log(`saved to ${finding}`)
  }
  return exitCodes.violation
}

/** A finding without its run is played first. */
const loadViolation = async (text: string, opened: OpenedRun) => {
  const {
    recorded: { folder, run, anomaly },
    found,
    budget,
  } = opened
  const planned = {
    ...opened.plan(),
    ...(found.system.program && !opened.recorded.request.cluster && { cluster: 'sim' as const }),
  }
  const result =
    run === undefined
      ? await runTest({
          ...opened,
          run: planned,
          environment: await createEnvironment(found, planned),
        })
      : { folder, run, ...(await judgeRun({ path: folder }, budget, 'report')) }
  const { outcome, problems } = result.verdict
  if (run === undefined && outcome === 'environment') throw new EnvironmentError(problems[0]!)
  const violation =
    outcome === 'violation' ? violationOf(await readTrial(result), anomaly) : undefined
  if (violation === undefined)
    throw new UsageError(
      `${text}: expected a run with ${anomaly ?? 'a violation'}, but its outcome is "${outcome}"`,
    )
  return { result, violation }
}
