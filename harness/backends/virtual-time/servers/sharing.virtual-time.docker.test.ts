/** Runs of a real system that share their beginning, through the runner of jobs. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import type { RunSpec } from '../../../../results/contracts/run.ts'
import { pathInPackage } from '../../../base/version.ts'
import { DEFAULT_CHECK_LIMITS } from '../../../judge/limits.ts'

/** The checker's thread needs the built code. */
const load = (path: string) => import(pathToFileURL(pathInPackage(`dist/packed/harness/${path}`)).href)

test.each([
  ['redis-sentinel', 'set', ['partition', 'lose-unsynced']],
  ['postgres', 'list-append', ['lose-unsynced', 'kill']],
])(
  'runs of %s that part after a fault have the histories of runs from the start',
  async (system, workload, [early, late]) => {
    const { JobRunner } = (await load('executor/job-runner.js')) as typeof import('../../../executor/job-runner.ts')
    const { Journal } = (await load('backends/virtual-time/journal.js')) as typeof import('../journal.ts')
    const store = mkdtempSync(join(tmpdir(), 'schism-sharing-'))
    const runner = new JobRunner()
    onTestFinished(() => runner.close().finally(() => rmSync(store, { recursive: true })))
    const run = async (at: number, isSearch: boolean) => {
      const episodes = [
        {
          at: 0.3,
          for: 1,
          fault: early,
          plan: early === 'partition' ? { shape: 'random-halves' } : { targets: 'one' },
        },
        { at, for: 0.3, fault: late, plan: { targets: 'one' } },
      ]
      const spec = {
        system,
        workload,
        backend: 'virtual-time',
        seed: 1,
        rate: 20,
        options: {},
        faults: [],
        timeLimitS: 3,
        schedule: { episodes },
      }
      const context = { store, limits: DEFAULT_CHECK_LIMITS, signal: new AbortController().signal }
      const { folder, verdict } = await runner.run(
        { spec: spec as unknown as RunSpec, keep: 'always', kind: isSearch ? 'search' : 'test' },
        context,
      )
      expect(verdict.outcome, verdict.reasons[0]?.message).not.toBe('error')
      return readFileSync(join(folder!, 'history.jsonl'), 'utf8')
    }
    for (const at of [1.9, 1.8]) await run(at, true)
    for (const at of [2, 1.5]) expect(await run(at, true)).toBe(await run(at, false))
    expect(runner.memory.keep(Journal).counts.restores).toBe(2)
  },
)
