/**
 * `npm run bench -- branches [NAME …]`: hunts each example and each real application of the acceptance, and counts the
 * branches that start from a snapshot. It fails below 95 %, and needs root and Docker.
 */
import { execa } from 'execa'
import { shop } from './hunting/applications.ts'
import type { Project, Subject } from './hunting/bug.ts'
import { buildRealImages } from './hunting/real-images.ts'
import { type Workbench, withWorkbench } from './hunting/workbench.ts'

const MIN_SHARE = 0.95
/** The runs reach into the second level, where nodes are stopped and their files change most. */
const HUNT = '--seed 1 --jobs 1 --all --shrink-runs 0 --runs 80 --budget 8m'.split(' ')
const REDIS = '--compose docker-compose.yml --service redis --workload register --client'.split(' ')

const specifyExample = (name: string, argv: string[], install: Project['install'] = async () => {}): Subject => ({
  name,
  project: { name, source: `examples/${name}`, install },
  argv,
  env: { APPENDONLY: 'yes' },
})

const specifyApplication = (name: string, test: string): Subject => ({
  name,
  project: { name, source: `corpus/real-applications/${name}`, install: buildRealImages },
  argv: [test],
})

/** `examples/program` has no files and no connections, and so no branches. */
const subjects: readonly Subject[] = [
  specifyExample('compose', [...REDIS, 'redis']),
  specifyExample('stdio', [...REDIS, 'stdio:python3 client.py']),
  specifyExample('system', ['./my-system.ts'], async (cwd) => {
    await execa('npm', ['install', '--prefix=.', '--no-audit', 'ioredis@5'], { cwd })
  }),
  specifyExample('storage', ['--program', 'node store.mjs', ...'--workload lin-kv --nodes 1'.split(' ')]),
  { name: 'shop', project: shop, argv: ['shop.schism.js'] },
  { name: 'visit', project: shop, argv: ['visit/visit.schism.js'] },
  {
    name: 'template',
    project: shop,
    argv: '--compose compose.yaml compose.template.yaml --client antithesis'.split(' '),
  },
  specifyApplication('gitea', 'issues.js'),
  specifyApplication('unleash', 'flags.js'),
  specifyApplication('wordpress', 'posts.js'),
]

const names = process.argv.slice(3)

const measure = async (workbench: Workbench, subject: Subject): Promise<string> => {
  const { document, outcome, sightings } = await workbench.execute({
    ...subject,
    argv: ['hunt', ...subject.argv, ...HUNT],
  })
  // A violation is repeated from the start on purpose.
  const branches = document!.trials.filter((trial) => trial.strategy === 'systematic' && trial.outcome !== 'violation')
  const restored = branches.filter(({ cost }) => cost?.boots === 0).length
  if (restored < Math.max(1, MIN_SHARE * branches.length)) process.exitCode = 1
  const found = sightings.map(({ anomalies }) => anomalies[0]?.summary)
  return [`${restored} of ${branches.length} branches from a snapshot; ${outcome}`, ...found].join('\n  ')
}

await withWorkbench(async (workbench) => {
  for (const subject of subjects.filter(({ name }) => names.length === 0 || names.includes(name)))
    console.log(`${subject.name}: ${await measure(workbench, subject)}`)
})
