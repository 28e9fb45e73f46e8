/** Replays the known bugs of a system, each on the affected version and on its control. */
import { join } from 'node:path'
import { type KnownBug, readKnownBugs } from '../../results/contracts/known-bug.ts'
import type { ViolationCount } from '../../results/sequential-test.ts'
import { root } from '../setup.mjs'
import { ONE_OF_ONE } from './chance.ts'
import type { Check, Context, Outcome } from './part.ts'
import { describeRun, runOnce, runUntilReproduced } from './schism.ts'

const bugs = [...readKnownBugs(join(root, 'corpus/known-bugs'))]

/** The bugs that show less often beside other checks than their files say. */
const LOWER_RATES: Readonly<Record<string, ViolationCount>> = {
  'etcd-compaction-crash-loses-delete': { violations: 7, runs: 19 },
  'etcd-future-watch-gets-old-changes': { violations: 9, runs: 15 },
  'patroni-leader-key-overwritten': { violations: 6, runs: 11 },
  'patroni-synchronous-mode-off': { violations: 6, runs: 14 },
  'seaweedfs-lock-rings-differ': { violations: 7, runs: 12 },
}

const replay = async (context: Context, name: string, bug: KnownBug): Promise<Outcome> => {
  // Virtual time costs less, and does not depend on the speed of the host.
  const argv = ['replay', name, ...(bug.virtualTime ? ['--backend', 'virtual-time'] : [])]
  const { recorded } = bug.virtualTime ?? bug
  const { passed, seed, note } = await runUntilReproduced(context, {
    argv,
    firstSeed: bug.virtualTime?.seed ?? 1,
    rate: LOWER_RATES[name] ?? recorded?.affected ?? ONE_OF_ONE,
    isWanted: ({ type }) => type === bug.anomaly,
  })
  if (!passed || bug.control === undefined) return { passed, note }
  const control = await runOnce(context, [...argv, '--control'], seed)
  return { passed: control.outcome === 'valid', note: `${note}; control: ${describeRun(control)}` }
}

export const listKnownBugChecks = (system: string): readonly Check[] =>
  bugs
    .filter(([, bug]) => bug.system === system)
    .map(([name, bug]) => ({
      name: `known bug ${name}`,
      run: (context) => replay(context, name, bug),
    }))
