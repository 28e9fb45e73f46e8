/**
 * `schism replay`: executes a run, a finding or a known bug again. In the deterministic machine it can also stop the run, or
 * branch from it.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { defined } from '../../results/defined.ts'
import { outcomeOfReason, type Reason } from '../../results/outcome.ts'
import { files } from '../../results/store.ts'
import { UsageError } from '../errors.ts'
import type { Job, RunResult } from '../executor/executor.ts'
import { withSeeds } from '../executor/reproduction.ts'
import { describeDivergence } from '../replay/divergence.ts'
import type { Recorded } from '../replay/recorded.ts'
import { backends } from '../run/backends.ts'
import { type Arguments, defineCommand } from './command.ts'
import { createProgress, withExecution } from './execution.ts'
import { openRecorded, recordedArgument, recordedOptions } from './recorded.ts'
import { branch, lookInside, machineOptions, parseStop } from './replay-machine.ts'
import { type Review, repetitionOptions, runAndReport } from './run-jobs.ts'
import { parseSeeds, seedsOption, storeOf } from './shared-options.ts'

const AS_RECORDED = 'as recorded'

const options = {
  control: {
    type: 'flag',
    summary: 'for a known bug: run the version that does not have it',
    group: 'run',
  },
  ...repetitionOptions,
  budget: { ...repetitionOptions.budget, usually: 'none; with --branch 10m' },
  seeds: seedsOption,
  ...machineOptions,
  ...recordedOptions,
} as const

export const replayCommand = defineCommand({
  positional: recordedArgument,
  parameters: {
    cluster: AS_RECORDED,
    systemVersion: AS_RECORDED,
    image: AS_RECORDED,
    promise: AS_RECORDED,
    expect: undefined,
  },
  options,
  examples: [
    ['replay latest', 'in a simulation or the vm, the same history byte for byte'],
    ['replay valkey-torn-log', 'a known bug: acknowledged writes are lost after a power failure'],
    [
      'replay corpus/findings/raft/RA3 --cluster docker --runs 5',
      'a simulated finding in containers',
    ],
    [
      'replay corpus/findings/raft/RA3 --bug none --seeds 1..100',
      'is it gone in the correct build?',
    ],
    ['replay latest --stop-at 8.06s', 'a shell in the vm, with all nodes stopped'],
    ['replay latest --branch --budget 10m', 'the moment after which every branch fails'],
  ],
  async run(args, signal) {
    const mode = checkMode(args)
    const stop = parseStop(args)
    const { expect, image: _, ...parameters } = args.parameters
    const changes = {
      ...parameters,
      isControl: args.control ?? false,
    }
    const recorded = await openRecorded('replay', args, changes)
    const run = { ...recorded.run, ...defined({ expect }) }
    if ((mode === 'stop-at' || mode === 'branch') && run.cluster !== 'vm') {
      const advice = `; "schism shrink ${args.run} --cluster vm" finds the violation there`
      throw new UsageError(
        `--${mode}: only works in the deterministic machine${run.cluster === 'docker' ? advice : ''}`,
      )
    }
    const progress = createProgress(args)
    const session = {
      title: `schism replay ${run.system}`,
      runs: [run],
      store: storeOf(args),
      progress,
    }
    return withExecution(args, session, async (execution) => {
      const replay = { recorded, execution, progress, signal }
      if (stop !== undefined) return [await lookInside(args, replay, stop)]
      if (mode === 'branch') return [await branch(args, replay)]
      const job: Job = { spec: run, keep: 'always' }
      const seeds = args.seeds === undefined ? undefined : parseSeeds(args.seeds)
      const count = seeds?.count ?? args.runs ?? 1
      const isExact = backends[run.cluster].isDeterministic && seeds === undefined
      const batch = {
        run,
        jobs: seeds
          ? withSeeds({ ...job, spec: { ...run, seed: seeds.first } }, count)
          : Array<Job>(count).fill(job),
        count,
        isExact,
        ...(isExact && {
          review: (results: readonly RunResult[]) => compareHistories(recorded, results),
        }),
      }
      return [await runAndReport(args, { ...replay, ...batch })]
    })
  },
})

/** @returns the one option that chooses what to do, if any @throws UsageError */
const checkMode = (args: Arguments<typeof options>) => {
  const modes = ['stop-at', 'branch', 'runs', 'seeds'] as const
  const [mode, other] = modes.filter((name) => args[name] !== undefined)
  const clash =
    other ??
    (mode === 'stop-at'
      ? (['json', 'queue', 'junit'] as const).find((name) => args[name] !== undefined)
      : undefined)
  if (clash !== undefined) throw new UsageError(`--${mode}: cannot be combined with --${clash}`)
  for (const name of ['exec', 'gdb'] as const)
    if (args[name] !== undefined && mode !== 'stop-at')
      throw new UsageError(`--${name}: only works with --stop-at`)
  return mode
}

/** On a deterministic backend, all replays must give one history. It is the recorded one unless the code has changed. */
const compareHistories = (recorded: Recorded, results: readonly RunResult[]): Review => {
  // A replay that failed or was interrupted has no history to compare.
  const ended = results.filter(
    ({ verdict, folder }) =>
      folder !== undefined && verdict.reasons.every((one) => outcomeOfReason(one) === 'unknown'),
  )
  const { folder, isChanged } = recorded
  const hasHistory = folder !== undefined && !isChanged && existsSync(join(folder, files.history))
  const findDifferences = (from: string | undefined) =>
    ended.flatMap((one) => describeDivergence(recorded.run, from!, one) ?? [])
  const differences = findDifferences(hasHistory ? folder : ended[0]?.folder)
  const identical = ended.length - differences.length
  const total = `${identical} of ${ended.length} replays gave the ${hasHistory ? 'recorded' : 'same'} history, byte for byte`
  const inexact: Reason = { code: 'infrastructure', message: 'the replays differ from each other' }
  return {
    lines: [...(ended.length > (hasHistory ? 0 : 1) ? [total] : []), ...differences.slice(0, 1)],
    json: { identical },
    reasons: findDifferences(ended[0]?.folder).length > 0 ? [inexact] : [],
  }
}
