/** Measures which known bugs a default hunt finds, for `measure-known-bugs.mjs --hunt`. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runSchismUntil } from './schism.mjs'

/** Reads the runs in a store, each with its anomalies and the time of its verdict, oldest first. */
const readRuns = (store) =>
  readdirSync(store)
    .map((id) => join(store, id))
    .filter((folder) => !folder.endsWith('latest') && existsSync(join(folder, 'verdict.json')))
    .map((folder) => {
      const read = (file) => JSON.parse(readFileSync(join(folder, file), 'utf8'))
      const endedMs = statSync(join(folder, 'verdict.json')).mtimeMs
      return { ...read('run.json'), anomalies: read('verdict.json').anomalies, endedMs }
    })
    .toSorted((a, b) => a.endedMs - b.endedMs)

/**
 * One version can have several bugs with the same anomaly. So a run counts only if it also has the workload of the bug,
 * a fault if the bug needs one, a single node if the bug needs that, and the bug's signature.
 */
export const showsBug = (run, bug) => {
  const { anomaly, parameters, schedule, signature = {} } = bug
  const needed = parameters.faults ?? schedule?.episodes.map(({ fault }) => fault) ?? []
  const pattern = new RegExp(signature.summary ?? '')
  return (
    run.anomalies.some(({ type, summary }) => type === anomaly && pattern.test(summary)) &&
    (signature.fault === undefined || run.faults.includes(signature.fault)) &&
    run.workload === parameters.workload &&
    (needed.length === 0 || run.faults.length > 0) &&
    (parameters.nodes !== 1 || schedule === undefined || run.nodes === 1)
  )
}

/**
 * Hunts each affected version once, until all its bugs have shown, and yields `[name, result]` for each of its bugs.
 * Skips the bugs that need the workload `commands`, because only a plan can run it.
 * @param bugs name → known bug
 */
export const huntKnownBugs = async function* (bugs, { backend, budgetS, seed }) {
  const possible = [...bugs].filter(([, { parameters }]) => parameters.workload !== 'commands')
  const versions = new Set(possible.map(([, { system, affected }]) => `${system} ${affected}`))
  for (const version of versions) {
    const [system, affected] = version.split(' ')
    const store = mkdtempSync(join(tmpdir(), 'schism-known-bugs-'))
    const search = `--all --jobs 1 --budget ${budgetS}s --shrink 1ms --backend ${backend} --seed ${seed}`
    const hunt = ['hunt', system, '--version', affected, ...search.split(' '), '--store', store]
    const wanted = possible.filter(([, bug]) => `${bug.system} ${bug.affected}` === version)
    const hasFoundAll = () => wanted.every(([, bug]) => readRuns(store).some((run) => showsBug(run, bug)))
    const { trials, tookMs } = await runSchismUntil(hasFoundAll, hunt).catch((error) => {
      console.error(`${version}: ${error.message}`)
      return {}
    })
    if (!trials?.some(({ outcome }) => outcome === 'valid' || outcome === 'violation')) continue
    console.error(`${version}: the runs are in ${store}`)
    const runs = readRuns(store)
    const begunMs = Date.parse(runs[0].startedAt)
    for (const [name, bug] of wanted) {
      const run = runs.find((one) => showsBug(one, bug))
      const tookS = Math.round((run ? run.endedMs - begunMs : tookMs) / 1000)
      // Small runs without a violation are not stored, and do not count.
      const count = run ? runs.indexOf(run) + 1 : runs.length
      yield [name, { backend, seed, isFound: run !== undefined, runs: count, tookS }]
    }
  }
}
