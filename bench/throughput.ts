/**
 * `npm run bench -- throughput OLD [NAME …]`: the faults and crash states that a hunt tries in a processor minute, here
 * and in the built checkout OLD. The two hunts of a subject run side by side, with one job each. It needs root and
 * Docker.
 *
 * The numbers are those of a whole command. A *case* is a distinct place and way to fail that the systematic search has
 * covered. The faults also include repetitions, and those of other strategies.
 *
 * Only the *placed faults* leave out the start of the command, the probes and the other strategies. OLD does not say
 * which of these have taken effect, so all of its own count.
 */
import { cpSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { collectErrorMessages } from '../harness/base/errors.ts'
import { pathInPackage } from '../harness/base/version.ts'
import { files, listRuns } from '../results/store.ts'
import { shop } from './hunting/applications.ts'
import type { Project, Subject } from './hunting/bug.ts'
import { warmUp } from './hunting/trials.ts'
import { type Execution, Workbench } from './hunting/workbench.ts'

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

const huntStore = (command: string) => ['--program', command, '--workload', 'txn-list-append', '--nodes', '1']

/** `own` and `old` end the two hunts. Without `old`, that hunt gets the processor time that the other has used. */
const subjects: readonly (Subject & { readonly units: RegExp; readonly own?: string; readonly old?: string })[] = [
  // The faster the host, the more of its time goes to the later faults, which cannot share a run.
  { name: 'shop', project: shop, argv: ['shop.schism.js'], units: /request|order|sync|crash/ },
  // The first level has the crash states.
  {
    name: 'sqlite',
    project: sqlite,
    argv: huntStore('/usr/bin/python3 store.py'),
    units: /crash/,
    own: '--level=1',
    old: '--budget=60s',
  },
  // Its fifth crash state shows a bug, so both hunts go on after violations. The time for confirming them counts too.
  {
    name: 'ladybug',
    project: ladybug,
    argv: huntStore('node store.mjs'),
    units: /crash/,
    own: '--all --level=1',
    old: '--all --budget=3m',
  },
]

/** The processor time of a default hunt on two cores. No hunt gets more. */
const DEFAULT_HUNT_S = 600

const sum = (counts: Readonly<Record<string, number>>): number => Object.values(counts).reduce((a, b) => a + b, 0)

/** 929d1aaa does not say what its strategies cost. But each of its branches has a temporary folder while it runs. */
class OldBranchMeter {
  readonly faults: Record<string, number> = {}
  usedS = 0
  private polledS = 0

  constructor(readonly temporary: string) {}

  poll(nowS: number): void {
    // A folder may vanish meanwhile.
    collectErrorMessages(() => {
      const stores = readdirSync(this.temporary, { withFileTypes: true }).filter((entry) => entry.isDirectory())
      for (const { folder } of stores.flatMap(({ name }) => listRuns(join(this.temporary, name)))) {
        const { calls, episodes } = JSON.parse(readFileSync(join(folder, files.run), 'utf8')).schedule
        if (calls === undefined || episodes.length === 0) continue
        this.faults[folder] = episodes.length
        this.usedS += nowS - this.polledS
      }
    })
    this.polledS = nowS
  }
}

const perMinute = (count: number, usedS: number): number => Math.round((600 * count) / usedS) / 10

const summarize = ({ document, usedS, outcome }: Execution, units: RegExp, tookMs: number, meter: OldBranchMeter) => {
  const { trials, coverage } = document!
  const own = (coverage.systematic ?? []).filter(({ unit }) => units.test(unit))
  const [cases, faults] = [own.reduce((all, { tried }) => all + sum(tried), 0), sum(coverage.faults)]
  const branches = trials.filter(({ strategy }) => strategy === 'systematic')
  const account = coverage.strategies?.find(({ name }) => name === 'systematic')
  const placed = account ? branches.reduce((all, branch) => all + sum(branch.faults), 0) : sum(meter.faults)
  return {
    outcome,
    'processor s': Math.round(usedS),
    ...Object.fromEntries(own.map(({ unit, places }) => [unit, places])),
    cases,
    'cases a minute': perMinute(cases, usedS),
    'faults a minute': perMinute(faults, usedS),
    'placed faults': placed,
    'placed faults a minute': perMinute(
      placed,
      account ? (usedS * (account.tookMs - coverage.probesMs!)) / tookMs : meter.usedS,
    ),
    'complete levels': coverage.levels?.filter(({ isComplete }) => isComplete).length,
    'from a snapshot':
      coverage.levels && `${branches.filter(({ cost }) => cost?.boots === 0).length} of ${branches.length}`,
  }
}

const [old, ...names] = process.argv.slice(3)
if (old === undefined) {
  console.error('bench throughput: found no argument, expected the folder of a built checkout')
  process.exit(254)
}
const interruption = new AbortController()
process.on('SIGINT', () => interruption.abort())
const benches = [pathInPackage('.'), old].map((checkout) => new Workbench(checkout, interruption.signal))
try {
  for (const subject of subjects.filter(({ name }) => names.length === 0 || names.includes(name))) {
    let capS = DEFAULT_HUNT_S
    const measure = async (bench: Workbench, end = '--budget=1h') => {
      await warmUp(bench, subject)
      const argv = ['hunt', ...subject.argv, ...end.split(' '), '--seed=1', '--jobs=1', '--shrink=1ms']
      const [meter, begunMs] = [new OldBranchMeter(mkdtempSync(join(bench.folder, 't'))), performance.now()]
      const execution = await bench.execute({ ...subject, argv, env: { TMPDIR: meter.temporary } }, (_, usedS) => {
        meter.poll(usedS)
        return usedS >= capS
      })
      if (bench === benches[0] && subject.old === undefined) capS = execution.usedS
      return summarize(execution, subject.units, performance.now() - begunMs, meter)
    }
    const [now, before] = await Promise.all([measure(benches[0]!, subject.own), measure(benches[1]!, subject.old)])
    console.table({ now, before })
    for (const field of ['cases a minute', 'faults a minute', 'placed faults a minute'] as const)
      console.log(`${subject.name}: ${(now[field] / before[field]).toFixed(1)} times the ${field}`)
  }
} catch (error) {
  if (!interruption.signal.aborted) throw error
  process.exitCode = 130
} finally {
  for (const bench of benches) bench.remove()
}
