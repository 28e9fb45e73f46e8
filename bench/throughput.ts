/**
 * `npm run bench -- throughput [NAME …]`: the faults and crash states that a hunt with one job tries in a processor
 * minute. It needs root and Docker.
 *
 * The numbers are those of a whole command. A *case* is a distinct place and way to fail that the systematic search has
 * covered. The faults also include repetitions, and those of other strategies. Only the *placed faults* leave out the
 * start of the command, the probes and the other strategies.
 */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { pathInPackage } from '../harness/base/version.ts'
import { shop } from './hunting/applications.ts'
import type { Project, Subject } from './hunting/bug.ts'
import { warmUp } from './hunting/trials.ts'
import { type Execution, withWorkbench } from './hunting/workbench.ts'

const sqlite: Project = { name: 'sqlite', source: 'examples/storage', install: async () => {} }
const ladybug: Project = {
  name: 'ladybug',
  source: 'discoveries/ladybug',
  async install(cwd) {
    const store = join(cwd, 'store.mjs')
    cpSync(pathInPackage('examples/storage/serve.mjs'), join(cwd, 'serve.mjs'))
    writeFileSync(store, readFileSync(store, 'utf8').replace('../../examples/storage', '.'))
    await execa('npm', ['remove', 'schism', '--no-audit'], { cwd })
  },
}

/** The first level has the crash states. */
const huntStore = (command: string) => ['--program', command, '--workload=txn-list-append', '--nodes=1', '--level=1']

const subjects: readonly (Subject & { readonly units: RegExp })[] = [
  // The faster the host, the more of its time goes to the later faults, which cannot share a run.
  { name: 'shop', project: shop, argv: ['shop.schism.js', '--budget=1h'], units: /request|order|sync|crash/ },
  { name: 'sqlite', project: sqlite, argv: huntStore('/usr/bin/python3 store.py'), units: /crash/ },
  // Its fifth crash state shows a bug, so the hunt goes on after violations. The time for confirming them counts too.
  { name: 'ladybug', project: ladybug, argv: [...huntStore('node store.mjs'), '--all'], units: /crash/ },
]

/** The processor time of a default hunt on two cores. No hunt gets more. */
const DEFAULT_HUNT_S = 600

const sum = (counts: Readonly<Record<string, number>>): number => Object.values(counts).reduce((a, b) => a + b, 0)

const perMinute = (count: number, usedS: number): number => Math.round((600 * count) / usedS) / 10

const summarize = ({ document, usedS, outcome }: Execution, units: RegExp, tookMs: number) => {
  const { trials, coverage } = document!
  const own = (coverage.systematic ?? []).filter(({ unit }) => units.test(unit))
  const [cases, faults] = [own.reduce((all, { tried }) => all + sum(tried), 0), sum(coverage.faults)]
  const branches = trials.filter(({ strategy }) => strategy === 'systematic')
  const account = coverage.strategies.find(({ name }) => name === 'systematic')!
  const placed = branches.reduce((all, branch) => all + sum(branch.faults), 0)
  return {
    outcome,
    'processor s': Math.round(usedS),
    ...Object.fromEntries(own.map(({ unit, places }) => [unit, places])),
    cases,
    'cases a minute': perMinute(cases, usedS),
    'faults a minute': perMinute(faults, usedS),
    'placed faults': placed,
    'placed faults a minute': perMinute(placed, (usedS * (account.tookMs - coverage.probesMs)) / tookMs),
    'complete levels': coverage.levels?.filter(({ isComplete }) => isComplete).length,
    'from a snapshot': `${branches.filter(({ cost }) => cost?.boots === 0).length} of ${branches.length}`,
  }
}

const names = process.argv.slice(3)
await withWorkbench(async (workbench) => {
  for (const subject of subjects.filter(({ name }) => names.length === 0 || names.includes(name))) {
    await warmUp(workbench, subject)
    const argv = ['hunt', ...subject.argv, '--seed=1', '--jobs=1', '--shrink=1ms']
    const begunMs = performance.now()
    const execution = await workbench.execute({ ...subject, argv }, (_, usedS) => usedS >= DEFAULT_HUNT_S)
    console.table({ [subject.name]: summarize(execution, subject.units, performance.now() - begunMs) })
  }
})
