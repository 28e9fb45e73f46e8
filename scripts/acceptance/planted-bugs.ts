/**
 * Checks that schism still detects bugs that it was not designed for. Each patch adds one bug to a correct reference
 * system, and the JSON file beside it is a finding that shows the bug. How soon a hunt finds a bug is not measured
 * here.
 *
 * After you add a patch, store its finding: `npx tsx scripts/acceptance/planted-bugs.ts PATCH…`.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Catalog, loadCatalog } from '../../harness/base/catalog.ts'
import { withTempFolder } from '../../harness/base/temp-folder.ts'
import { planRun } from '../../harness/run/plan.ts'
import { findingToRequest, readFinding } from '../../harness/run/request.ts'
import { runInMemory } from '../../harness/run/simulate.ts'
import { createChooser } from '../../harness/search/hunt/strategies.ts'
import { formatPlan, makeFinding } from '../../harness/search/minimize/finding.ts'
import { root } from '../setup.mjs'
import type { Outcome, Part } from './part.ts'
import { describeRun } from './schism.ts'

const REFERENCE = 'systems/reference'
const MAX_RUNS = 300

const findSystem = (patch: string): string =>
  readdirSync(join(root, REFERENCE))
    .toSorted((a, b) => b.length - a.length)
    .find((name) => basename(patch).startsWith(`${name}-`))!

/**
 * Returns a catalog in which the system has the bug. Its patched copy in `folder` imports the same engine as this
 * process.
 */
const plant = async (patch: string, folder: string): Promise<Catalog> => {
  for (const name of [REFERENCE, 'package.json']) cpSync(join(root, name), join(folder, name), { recursive: true })
  for (const name of ['checkers', 'harness', 'node_modules', 'results', 'systems/shared'])
    symlinkSync(join(root, name), join(folder, name))
  // Inside a repository, Git would skip the files of the patch in silence.
  const env = { ...process.env, GIT_CEILING_DIRECTORIES: dirname(folder) }
  execFileSync('git', ['apply', patch], { cwd: folder, env })
  const name = findSystem(patch)
  const planted = await import(pathToFileURL(join(folder, REFERENCE, name, 'index.ts')).href)
  return { ...(await loadCatalog()), systems: new Map([[name, planted.default]]) }
}

const locateFinding = (patch: string): string => patch.replace(/\.patch$/, '.json')

/** The finding must show its anomaly with the patch, and be valid without it. */
const replay = async (patch: string, folder: string): Promise<Outcome> => {
  const plan = readFinding(locateFinding(patch))!
  const judge = async (catalog: Catalog) => {
    const run = planRun({ ...findingToRequest(plan, catalog), backend: 'sim' }, catalog)
    return (await runInMemory(run, catalog)).verdict
  }
  const { anomaly } = plan.violates
  const broken = await judge(await plant(patch, folder))
  if (!broken.anomalies.some(({ type }) => type === anomaly))
    return { passed: false, note: `expected ${anomaly}, found ${describeRun(broken)}` }
  const control = await judge(await loadCatalog())
  const note = `${anomaly}; control: ${describeRun(control)}`
  return { passed: control.outcome === 'valid', note }
}

/**
 * A patch without a finding gets no check, because no hunt has found its bug yet.
 * @param name a folder of patches in corpus/
 */
export const plantedBugs = (name: string): Part => {
  const checks = readdirSync(join(root, 'corpus', name))
    .map((file) => join(root, 'corpus', name, file))
    .filter((file) => file.endsWith('.patch') && existsSync(locateFinding(file)))
    .map((patch): Part['checks'][number] => ({
      name: basename(patch, '.patch'),
      run: ({ folder }) => replay(patch, folder),
    }))
  return { name, checks }
}

/** Hunts the bug of a patch, and stores the first run with a violation beside it. Returns a line for the user. */
const storeFinding = async (patch: string, folder: string): Promise<string> => {
  const catalog = await plant(patch, folder)
  const hunt = { system: findSystem(patch), backend: 'sim', options: {}, timeLimitS: 10 } as const
  const chooser = createChooser(hunt, { nextSeed: 1 }, catalog)
  for (let nth = 1; nth <= MAX_RUNS; nth++) {
    const chosen = chooser.next()
    const { run, verdict, activity } = await runInMemory(chosen.run, catalog)
    const [anomaly] = verdict.anomalies
    if (anomaly !== undefined) {
      writeFileSync(locateFinding(patch), formatPlan(makeFinding(run, anomaly, verdict)))
      return `${anomaly.type} in run ${nth}`
    }
    await chosen.learn?.({ verdict, activity, tookMs: 0 })
  }
  return `not found in ${MAX_RUNS} runs`
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  for (const patch of process.argv.slice(2))
    console.log(`${patch}: ${await withTempFolder((folder) => storeFinding(resolve(patch), folder))}`)
