/** Runs that share a beginning and then part, for tests of snapshots. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { milliseconds } from '../../../base/clock.ts'
import { ensureSupervisor } from '../build.ts'
import { Journal } from '../journal.ts'
import type { Supervisor } from '../supervisor.ts'
import { ensureCases } from './cases.ts'
import { runSupervised, SANITIZERS, type SupervisedOptions } from './supervised.ts'

const CHECKPOINT_NS = milliseconds(100)

export const openJournal = (): Journal => {
  const journal = new Journal()
  onTestFinished(() => journal.close())
  return journal
}

export interface BranchOptions extends SupervisedOptions {
  readonly checkpointNs?: number
  onCheckpoint?(supervisor: Supervisor): unknown
}

let sanitized: Promise<string> | undefined

/** Returns a script that starts a supervisor with sanitizers, and lets it take snapshots. */
const writeStartScript = async (): Promise<string> => {
  const path = join(mkdtempSync(join(tmpdir(), 'schism-sanitized-')), 'start')
  const script = `#!/bin/sh\nSCHISM_SNAPSHOTS=1 exec '${await ensureSupervisor(SANITIZERS)}' "$@"\n`
  writeFileSync(path, script, { mode: 0o755 })
  return path
}

/** Runs a command that gets a line of input at the checkpoint. Runs with different lines part there. */
export const runBranch = async (argv: readonly string[], line: string, options: BranchOptions) => {
  sanitized ??= writeStartScript()
  return runSupervised(argv, {
    executable: await sanitized,
    mounts: [[await ensureCases(), '/cases']],
    onStart: (tree, supervisor, clock) =>
      clock.after(options.checkpointNs ?? CHECKPOINT_NS, () => {
        const pass = async () => {
          supervisor.markReady()
          await options.onCheckpoint?.(supervisor)
          tree.write(Buffer.from(`${line}\n`))
        }
        void clock.standStill(pass())
      }),
    ...options,
  })
}

const runFourBranches = async (argv: readonly string[], options: BranchOptions) => {
  const journal = openJournal()
  const results = []
  for (const line of 'abcd') results.push(await runBranch(argv, line, { ...options, journal }))
  expect(results[0]).toMatchObject({ errors: '', stuck: undefined, exit: 0 })
  for (const result of results) expect(result).toEqual(results[0])
  return journal.counts
}

/** The second run takes a snapshot and goes on, and the last two start from it. */
export const runBranches = async (argv: readonly string[], options: BranchOptions) => {
  const counts = await runFourBranches(argv, options)
  // On a slow host, a retry can lose a supervisor with its snapshot. The results must still agree, but the counts need
  // new runs.
  if (counts.retries > 0) console.warn(`${argv.join(' ')}: ${JSON.stringify(counts)}`)
  const { snapshots, restores, problems } = counts.retries > 0 ? await runFourBranches(argv, options) : counts
  return { snapshots, restores, problems }
}

export const SHARED = { snapshots: 1, restores: 2, problems: [] }
