/**
 * Hunts Gitea, Unleash and WordPress, unmodified and with no option. A hunt may report only what is known to be a real
 * bug. The projects are in `corpus/real-applications/`, and their images come from Debian, conda-forge and npm.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { openEngine } from '../../harness/backends/shared/engine/engine.ts'
import { prepareImage } from '../../harness/backends/shared/engine/images.ts'
import type { ImageSource } from '../../harness/plugin/container.ts'
import type { RunSummary } from '../../harness/search/loop/coverage.ts'
import type { Check, Context, Outcome, Part } from './part.ts'
import { describeRun, type RunResult, runSchism } from './schism.ts'
import { digest, listSources, root } from './sources.ts'

const FOLDER = join(root, 'corpus/real-applications')

interface Application {
  readonly test: string
  readonly database: string
  /** What its Dockerfile starts from, as `schism-real/NAME-download`. */
  readonly download?: ImageSource
  /** Matches the anomalies of a bug that shows without schism, too. */
  readonly knownBug?: RegExp
}

const APPLICATIONS: Readonly<Record<string, Application>> = {
  gitea: {
    test: 'issues.js',
    database: 'postgres',
    download: { conda: ['gitea=1.25.5'], debian: ['curl'] },
  },
  unleash: {
    test: 'flags.js',
    database: 'postgres',
    download: {
      conda: ['nodejs=20'],
      debian: ['curl'],
      modules: { versions: { 'unleash-server': '6.10.1' }, asOf: '2026-12-28' },
    },
    // Its event listeners do not catch the errors of their queries.
    knownBug: /^crash: web ended with exit code 1 .*(ECONNRESET|Connection terminated)/,
  },
  wordpress: {
    test: 'posts.js',
    database: 'mariadb',
    // `wpdb::query` sends a statement again if the connection has ended before its answer, also an INSERT.
    knownBug: /^duplicated: publish /,
  },
}

const buildImages = async (name: string, { database, download }: Application, { exec }: Context) => {
  const engine = openEngine()
  const request = { progress: () => {}, signal: new AbortController().signal }
  // This also builds the base image, which the other Dockerfiles start from.
  const { id } = await prepareImage(engine, name, download ?? { packages: ['curl'] }, request)
  if (download) await engine.getImage(id).tag({ repo: `schism-real/${name}-download` })
  for (const image of [name, database]) {
    const build = ['docker', 'build', '-t', `schism-real/${image}`, join(FOLDER, 'images', image)]
    if ((await exec(build)).exitCode !== 0) throw new Error(`cannot build the image ${image}`)
  }
}

/** The verdicts of the runs that a hunt has kept, which include all with a violation. */
const readVerdicts = (store: string): readonly RunResult[] =>
  readdirSync(store, { recursive: true, encoding: 'utf8' })
    .filter((path) => /^\d[^/]*\/verdict\.json$/.test(path))
    .map((path) => JSON.parse(readFileSync(join(store, path), 'utf8')))

const hunt = async (name: string, application: Application, context: Context): Promise<Outcome> => {
  await buildImages(name, application, context)
  const { outcome, trials = [] } = await runSchism<{
    readonly outcome: string
    readonly trials?: readonly RunSummary[]
  }>(context, ['hunt', join(FOLDER, name, application.test)])
  const violations = readVerdicts(join(context.folder, 'runs'))
    .filter((verdict) => verdict.outcome === 'violation')
    .map(describeRun)
  const alarm = violations.find((one) => !application.knownBug?.test(one))
  const count = (wanted: string) => trials.filter((trial) => trial.outcome === wanted).length
  const branches = trials.filter((trial) => trial.strategy === 'systematic' && trial.outcome !== 'violation')
  const restored = branches.filter(({ cost }) => cost?.restores).length
  const counts =
    `${count('valid')} of ${trials.length} runs are valid, ${count('unknown')} unknown; ` +
    `${restored} of ${branches.length} branches from a snapshot`
  return {
    passed: alarm === undefined && count('valid') > 0 && count('error') === 0 && restored >= 0.95 * branches.length,
    note: `${outcome}; ${counts}${violations.length > 0 ? `; ${alarm ?? violations[0]}` : ''}`,
  }
}

export const realApplications: Part = {
  name: 'real-applications',
  // A hunt uses all cores, and its budget is a time.
  runsAlone: true,
  checks: Object.entries(APPLICATIONS).map(
    ([name, application]): Check => ({
      name,
      digest: digest([name, 'images'].flatMap((one) => listSources(join(FOLDER, one)))),
      run: (context) => hunt(name, application, context),
    }),
  ),
}
