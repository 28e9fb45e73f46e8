/**
 * Hunts Gitea, Unleash and WordPress, unmodified and with no option. A hunt may report only what is known to be a real
 * bug. The projects are in `corpus/real-applications/`, and their images come from Debian, conda-forge and npm.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildRealImages } from '../../bench/hunting/real-images.ts'
import type { RunSummary } from '../../harness/search/loop/coverage.ts'
import { root } from '../setup.mjs'
import type { Context, Outcome, Part } from './part.ts'
import { describeRun, type RunResult, runSchism } from './schism.ts'

const FOLDER = join(root, 'corpus/real-applications')

interface Application {
  readonly test: string
  /** Matches the anomalies of a bug that shows without schism, too. */
  readonly knownBug?: RegExp
}

const APPLICATIONS: Readonly<Record<string, Application>> = {
  gitea: { test: 'issues.js' },
  unleash: { test: 'flags.js' },
  wordpress: {
    test: 'posts.js',
    // `wpdb::query` sends a statement again if the connection has ended before its answer, also an INSERT.
    knownBug: /^duplicated: publish /,
  },
}

/** The verdicts of the runs that a hunt has kept, which include all with a violation. */
const readVerdicts = (store: string): readonly RunResult[] =>
  readdirSync(store, { recursive: true, encoding: 'utf8' })
    .filter((path) => /^\d[^/]*\/verdict\.json$/.test(path))
    .map((path) => JSON.parse(readFileSync(join(store, path), 'utf8')))

const hunt = async (name: string, application: Application, context: Context): Promise<Outcome> => {
  await buildRealImages(join(FOLDER, name))
  const { outcome, trials = [] } = await runSchism<{
    readonly outcome: string
    readonly trials?: readonly RunSummary[]
  }>(context, ['hunt', join(FOLDER, name, application.test)])
  const violations = readVerdicts(join(context.folder, 'runs'))
    .filter((verdict) => verdict.outcome === 'violation')
    .map(describeRun)
  const alarm = violations.find((one) => !application.knownBug?.test(one))
  const count = (wanted: string) => trials.filter((trial) => trial.outcome === wanted).length
  const counts = `${count('valid')} of ${trials.length} runs are valid, ${count('unknown')} unknown`
  return {
    passed: alarm === undefined && count('valid') > 0 && count('error') === 0,
    note: `${outcome}; ${counts}${violations.length > 0 ? `; ${alarm ?? violations[0]}` : ''}`,
  }
}

export const realApplications: Part = {
  name: 'real-applications',
  // A hunt uses all cores, and its budget is a time.
  runsAlone: true,
  checks: Object.entries(APPLICATIONS).map(([name, application]) => ({
    name,
    run: (context) => hunt(name, application, context),
  })),
}
