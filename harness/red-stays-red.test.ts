/** Nothing turns red into green: more faults, marks or files never make a stored violation exit with 0. */

import { readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { type EventInput, History } from '../checkers/core/history/history.ts'
import type { Exit } from '../checkers/shared/fault-events.ts'
import { episode, observationEvents } from '../checkers/testing/run-histories.ts'
import { findingFiles, listFindings } from '../results/contracts/finding.ts'
import { exitCodeOf } from '../results/contracts/outcome.ts'
import { readHistory } from '../results/formats/read.ts'
import { files } from '../results/store.ts'
import { createTestFolder, writerIn } from '../results/testing/folders.ts'
import { surveyContext } from './backends/shared/engine/context.ts'
import { digestBuild } from './backends/virtual-time/build-digest.ts'
import { loadCatalog } from './base/catalog.ts'
import { startLimits } from './judge/limits.ts'
import { planWorkload } from './judge/plan-workload.ts'
import { judgeHistory } from './judge/record.ts'
import { planRun } from './run/plan.ts'
import { findingToRequest, readFinding } from './run/request.ts'
import { findEffects } from './run/schedule/effects.ts'
import { runInMemory } from './run/simulate.ts'
import { hasSeededBug } from './search/minimize/finding.ts'
import { commandIn } from './testing/command.ts'

const catalog = await loadCatalog()

const stored = listFindings(join(import.meta.dirname, '../corpus/findings'))
  .map((folder) => ({ folder, plan: readFinding(join(folder, findingFiles.plan))! }))
  .filter(({ plan }) => catalog.systems.get(plan.system)?.program !== undefined)
  .map((one) => ({ ...one, run: planRun({ ...findingToRequest(one.plan, catalog), backend: 'sim' }, catalog) }))
  .map((one) => ({ ...one, [fc.toStringMethod]: () => one.folder }))

type Stored = (typeof stored)[number]

const share = fc.double({ min: 0, max: 1, noNaN: true })

/** The times are shares of the history's length. */
const faults = fc.array(
  fc.record({
    fault: fc.constantFrom(...[...catalog.faults].flatMap(([name, fault]) => ('kinds' in fault ? [] : name))),
    node: fc.nat(),
    from: share,
    length: share,
  }),
  { minLength: 1, maxLength: 3 },
)

/** Judges the events again, with further episodes. The system's behaviour stays as it was, and so does its bug. */
const judgeWith = (
  { run }: Stored,
  events: readonly EventInput[],
  more: readonly { fault: string; node: number; from: number; length: number }[],
) => {
  const endS = events.at(-1)!.time! / 1e9
  const added = more.flatMap(({ fault, node, from, length }, nth) => {
    const declared = catalog.faults.get(fault)!
    const { harm } = declared
    const effects = findEffects(declared, {})
    const targets = [run.members[node % run.members.length]!.name]
    const [start, end] = [from, Math.min(1, from + length)].map((part) => Math.floor(part * endS * 1e3) / 1e3)
    return episode(start!, end!, { fault, episode: 1000 + nth, targets, effects, ...(harm && { harm }) })
  })
  const all = [...events, ...added].map(({ index: _, ...one }) => ({ ...one, time: Math.round(one.time!) }))
  const history = History.from(all.toSorted((a, b) => a.time - b.time))
  const { checkers } = planWorkload(run, catalog.workloads.get(run.workload)!)
  return exitCodeOf([judgeHistory('', history, checkers, startLimits({ timeoutMs: 60_000, memoryBytes: 2 ** 31 }))])
}

test('the episode of another fault does not hide a stored violation', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...stored), faults, (one, more) => {
      const events = [...readHistory(join(one.folder, files.history)).history]
      expect(judgeWith(one, events, more)).not.toBe(0)
    }),
    { numRuns: 300 },
  )
})

test('the episode of an unrelated fault does not hide the crash of a server', async () => {
  const finding = stored.find(({ folder }) => folder.endsWith('RA4'))!
  const one = {
    ...finding,
    run: planRun({ ...finding.run, options: { ...finding.run.options, bug: 'none' } }, catalog),
  }
  const { history, verdict } = await runInMemory(one.run, catalog)
  expect(verdict.outcome).toBe('valid')
  const endings: Partial<Exit>[] = [{ signal: 'SIGSEGV' }, { signal: 'SIGABRT' }, { exitCode: 2, hasFatalError: true }]
  const crashed = one.run.members[0]!.name
  // A fault of the node's own disk, memory or files is no unrelated one.
  const isUnrelated = ({ fault, node }: { fault: string; node: number }) =>
    node % one.run.members.length > 0 || [undefined, 'may-end-any-node'].includes(catalog.faults.get(fault)!.harm)
  await fc.assert(
    fc.property(fc.constantFrom(...endings), fc.boolean(), share, faults, (ending, isSupervised, when, more) => {
      const at = 0.001 + when
      const exit = { kind: 'exit', node: crashed, upMs: 1e4, ...ending, ...(isSupervised && { isSupervised }) } as const
      const events = [...history, ...observationEvents(at, exit)].toSorted((a, b) => a.time! - b.time!)
      expect(judgeWith(one, events, more.filter(isUnrelated))).toBe(1)
    }),
    { numRuns: 300 },
  )
})

const seeded = stored.filter(({ plan }) => hasSeededBug(plan))

/** Bugs of one system that break the same rule, which are the hardest to tell apart. */
const rivals = seeded.flatMap((one) =>
  seeded
    .filter(({ plan }) => plan !== one.plan && plan.system === one.plan.system)
    .filter(({ plan }) => plan.violates.checker === one.plan.violates.checker)
    .map((other) => [one, other] as const),
)

const NAMES = ['ci.json', 'run.json', 'plan.json', 'verdict.json', 'history.jsonl', 'settings.txt', 'junit.xml']
const path = fc.tuple(fc.constantFrom('config', 'data', 'src/results', 'results'), fc.constantFrom(...NAMES))

test('neither another known bug of the system nor further files hide a stored violation from ci', async () => {
  await fc.assert(
    fc.asyncProperty(fc.constantFrom(...rivals), fc.array(path, { maxLength: 4 }), async ([one, other], paths) => {
      const { system } = one.run
      const entry = { system, backend: 'sim', plan: 'bug.json' }
      const marked = { ...JSON.parse(readFileSync(join(other.folder, findingFiles.plan), 'utf8')), known: 'later' }
      const cwd = createTestFolder({
        ...Object.fromEntries(paths.map((parts) => [parts.join('/'), '{}'])),
        'bug.json': readFileSync(join(one.folder, findingFiles.plan)),
        [`findings/${system}/other.json`]: JSON.stringify(marked),
        'schism.config.json': JSON.stringify({ runs: [entry], again: 0 }),
      })
      const { exitCode, stdout, stderr } = await commandIn({ cwd })('ci', '--jobs', '1')
      expect(exitCode, stdout + stderr).toBe(1)
      expect(stdout).toContain('1 violation, 1 passed (1 known bug)')
    }),
    { numRuns: 12 },
  )
})

test('no added or renamed file keeps the setting with a bug out of an image, or lets a hunt reuse old results', async () => {
  const name = fc.constantFrom(...NAMES, 'summary.md', 'hunt.log', 'report.html', 'logs', 'default.json')
  await fc.assert(
    fc.asyncProperty(fc.uniqueArray(name, { minLength: 3, maxLength: 6 }), async ([setting, renamed, ...added]) => {
      const folder = createTestFolder(Object.fromEntries(added.map((one) => [`config/${one}`, '{}'])))
      writerIn(folder)('Dockerfile', 'FROM scratch')
      renameSync(join(folder, 'config', added[0]!), join(folder, 'config', renamed!))
      const [correct, broken] = ['correct', 'broken'].map((text) => {
        writerIn(folder)(`config/${setting}`, text)
        return [digestBuild({}, [folder]), surveyContext(folder, '').digest]
      })
      expect(broken.filter((digest) => correct.includes(digest))).toEqual([])
      expect(surveyContext(folder, '').ignore).toBe('')
    }),
    { numRuns: 50 },
  )
})
