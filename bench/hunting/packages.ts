/** Fixed bugs of packages. A bug and its control are one program, with two versions of one package. */
import { join } from 'node:path'
import { type Bug, countSeeds, explainAny, proveByTest, type Subject } from './bug.ts'
import { cargo, go, type Installer, maven, npm, pip } from './installers.ts'

interface Report extends Partial<Pick<Bug, 'missingFault' | 'explains'>> {
  readonly install: Installer
  readonly versions: readonly [name: string, affected: string, fixed: string]
  /** The other packages of the program, with their versions. */
  readonly others?: Readonly<Record<string, string>>
  /** The arguments for its plan. */
  readonly words?: string
}

const defineBug = (name: string, report: Report): Bug => {
  const { install, versions, others = {}, words = '--rate 20 --time-limit 4', ...traits } = report
  const specify = (title: string, version: string): Subject => ({
    name: title,
    argv: [`${name}/${name}.schism.js`],
    project: {
      name: title,
      source: 'corpus/benchmark/services',
      install: (folder) => install(join(folder, 'src'), name, [[versions[0], version], ...Object.entries(others)]),
    },
  })
  const subjects = { subject: specify(name, versions[1]), control: specify(`${name}-fixed`, versions[2]) }
  return {
    name,
    isReal: true,
    area: 'application',
    ...subjects,
    prove: traits.missingFault
      ? (isControl) => ({ ...subjects[isControl ? 'control' : 'subject'], argv: [`${name}/reproduce.js`] })
      : proveByTest(subjects, `--plan ${name}/plan.json ${words}`),
    seeds: countSeeds(3),
    explains: explainAny,
    ...traits,
  }
}

const reports: Readonly<Record<string, Report>> = {
  'bullmq-outage': {
    install: npm,
    versions: ['bullmq', '6.3.2', '6.3.3'],
    others: { ioredis: '5.11.1' },
    words: '--rate 5 --time-limit 14',
  },
  'caffeine-refresh': {
    install: maven,
    versions: ['com.github.ben-manes.caffeine:caffeine', '2.9.3', '3.1.8'],
    words: '--time-limit 65',
  },
  'golang-lru-expiry': {
    install: go,
    versions: ['github.com/hashicorp/golang-lru/v2', '2.0.6', '2.0.7'],
    words: '--time-limit 3606',
  },
  'ioredis-handshake': { install: npm, versions: ['ioredis', '5.11.1', '6.0.0'] },
  'jedis-pipeline': { install: maven, versions: ['redis.clients:jedis', '5.1.3', '5.1.4'] },
  'kombu-reconnect': {
    install: pip,
    versions: ['kombu', '5.3.7', '5.4.0'],
    others: { celery: '5.4.0', redis: '5.0.4' },
    words: '--rate 2 --time-limit 60',
  },
  'multer-abort': {
    install: npm,
    versions: ['multer', '2.1.1', '2.5.0'],
    others: { express: '5.1.0' },
  },
  'node-redis-slices': {
    install: npm,
    versions: ['@redis/client', '5.8.3', '5.12.5'],
    // This version also stays silent after a reset during its handshake.
    explains: ({ anomalies }) => anomalies.some(({ type }) => type !== 'no-progress'),
  },
  'pq-partial-row': { install: go, versions: ['github.com/lib/pq', '1.12.1', '1.12.2'] },
  'psycopg-pool-cancel': {
    install: pip,
    versions: ['psycopg-pool', '3.1.6', '3.1.7'],
    others: { psycopg: '3.1.9', 'psycopg-binary': '3.1.9' },
    words: '--rate 20 --time-limit 4 --concurrency 10',
  },
  'redb-growth': {
    install: cargo(),
    versions: ['redb', '4.1.0', '4.2.0'],
    missingFault: 'a power failure that keeps a write, and loses an earlier change of the size',
  },
  'redis-py-cancel': { install: pip, versions: ['redis', '4.5.3', '4.5.5'] },
  'redis-rs-timeout': {
    install: cargo({ redis: ['r2d2'] }),
    versions: ['redis', '0.27.3', '0.27.5'],
    // Later versions of `url` take much longer to compile.
    others: { r2d2: '0.8.10', url: '2.5.2' },
  },
  'resty-retry': {
    install: go,
    versions: ['github.com/go-resty/resty/v2', '2.10.0', '2.11.0'],
    words: '--rate 20 --time-limit 20 --concurrency 10',
  },
  'urllib3-short-body': { install: pip, versions: ['urllib3', '1.26.20', '2.0.2'], others: { requests: '2.31.0' } },
}

export const packageBugs: readonly Bug[] = Object.entries(reports).map(([name, report]) => defineBug(name, report))
