/** Replays the known bugs of a system, each on the affected version and on its control. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type KnownBug, readKnownBugs } from '../../results/contracts/known-bug.ts'
import type { Check, Context, Outcome } from './part.ts'
import { countRunsToReproduce, describeRun, runOnce, runUntilReproduced } from './schism.ts'
import { digest, root } from './sources.ts'

const folder = join(root, 'corpus/known-bugs')
const bugs = [...readKnownBugs(folder)]

/** What the file says about the runs, without prose, statistics and what only hunts use. */
const readInputs = (name: string): unknown => {
  const { title, source, fixedIn, isDocumented, recorded, virtualTime, ...inputs } = JSON.parse(
    readFileSync(join(folder, `${name}.json`), 'utf8'),
  )
  return { ...inputs, virtualTime: virtualTime && { ...virtualTime, recorded: undefined } }
}

const replay = async (context: Context, name: string, bug: KnownBug): Promise<Outcome> => {
  // Virtual time costs less, and does not depend on the speed of the host.
  const argv = ['replay', name, ...(bug.virtualTime ? ['--backend', 'virtual-time'] : [])]
  const { recorded } = bug.virtualTime ?? bug
  const { seed, note } = await runUntilReproduced(context, {
    argv,
    firstSeed: bug.virtualTime?.seed ?? 1,
    maxRuns: countRunsToReproduce(recorded?.affected),
    isWanted: ({ type }) => type === bug.anomaly,
  })
  if (seed === undefined || bug.control === undefined) return { passed: seed !== undefined, note }
  const control = await runOnce(context, [...argv, '--control'], seed)
  return { passed: control.outcome === 'valid', note: `${note}; control: ${describeRun(control)}` }
}

export const listKnownBugChecks = (system: string): readonly Check[] =>
  bugs
    .filter(([, bug]) => bug.system === system)
    .map(([name, bug]) => ({
      name: `known bug ${name}`,
      digest: digest([], readInputs(name)),
      run: (context) => replay(context, name, bug),
    }))
