/** Runs the commands on the pages in discoveries/, and expects the bugs that the pages describe. */
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { ViolationCount } from '../../results/sequential-test.ts'
import { root } from '../setup.mjs'
import { ONE_OF_ONE } from './chance.ts'
import { parseReplay } from './other-projects.ts'
import type { Check } from './part.ts'
import { runUntilReproduced } from './schism.ts'

interface Expectation {
  /** Matches `type: summary` of the anomaly. */
  readonly shows: RegExp
  /** How often the page's command showed the bug, if not always. */
  readonly rate?: ViolationCount
}

const expectations: Readonly<Record<string, Expectation>> = {
  'bullmq-postgres-deadlock-fails-job': {
    shows: /^failed: .*although its handler returned/,
    rate: { violations: 3, runs: 14 },
  },
  'bullmq-postgres-promote-runs-job-twice': { shows: /^ran-after-removal:/ },
  'bullmq-postgres-successful-job-fails': { shows: /^failed: .*although its handler returned/ },
  'dbos-crash-on-checkout': {
    shows: /ended with exit code 1.*terminating connection/,
    rate: { violations: 2, runs: 3 },
  },
  'dbos-dequeued-workflow-never-runs': { shows: /^unfinished:/ },
  'galera-savepoint-replicates-undone-rows': { shows: /^incompatible-order:/ },
  'garage-interrupted-put-deletes-object': { shows: /^stale-read:/ },
  'garage-lists-deleted-objects': { shows: /^stale-read:/ },
  'openworkflow-connection-error-fails-parent': { shows: /^failed:/ },
  'openworkflow-parent-never-wakes': { shows: /^unfinished:/ },
  'pg-boss-finished-job-runs-again': { shows: /^changed-outcome:/ },
  'postgres-js-query-never-settles': { shows: /^unfinished:/ },
  'postgres-tid-range-write-skew': { shows: /^unexpected-answer: .* is 2, expected 1/ },
  'proper-lockfile-late-release': { shows: /^two-holders:/ },
  'redis-semaphore-one-server-down': { shows: /^two-holders:/ },
  'redlock-signal-never-aborts': { shows: /^two-holders:/ },
}

export interface Command {
  readonly system: string
  /** The arguments, without those for the seed and the number of runs. */
  readonly argv: readonly string[]
  readonly seed: number
}

/** Finds the `schism test` commands on a page. */
export const parseCommands = (page: string): readonly Command[] =>
  [...page.replaceAll(/\\\n/g, '').matchAll(/^npx schism (test .*)$/gm)].map(([, line]) => {
    const argv = line!.replaceAll(/ +--(seed|runs) \d+/g, '').split(/ +/)
    return { system: argv[1]!, argv, seed: Number(/--seed +(\d+)/.exec(line!)?.[1] ?? 1) }
  })

const folder = join(root, 'discoveries')

/**
 * The text of each discovery's page, by its name. The name of `rq/scheduled-job-lost.md` is `rq-scheduled-job-lost`.
 */
export const discoveryPages: ReadonlyMap<string, string> = new Map(
  readdirSync(folder, { withFileTypes: true })
    .flatMap((entry) =>
      entry.isDirectory() ? readdirSync(join(folder, entry.name)).map((file) => `${entry.name}/${file}`) : entry.name,
    )
    .filter((file) => file.endsWith('.md') && file !== 'README.md')
    .map((file) => [basename(file.replace('/', '-'), '.md'), readFileSync(join(folder, file), 'utf8')]),
)

/** The discoveries in built-in systems. `other-projects.ts` checks the rest. */
const discoveries = [...discoveryPages]
  .filter(([, text]) => parseReplay(text) === undefined)
  .flatMap(([page, text]) => {
    const commands = parseCommands(text)
    const expected = expectations[page]
    if (commands.length === 0 || expected === undefined)
      throw new Error(`${page}.md needs a command, and an expectation in ${import.meta.filename}`)
    return commands.map((command, at) => ({
      name: `discovery ${page}${at === 0 ? '' : ` ${at + 1}`}`,
      ...command,
      ...expected,
    }))
  })

export const listDiscoveryChecks = (system: string): readonly Check[] =>
  discoveries
    .filter((discovery) => discovery.system === system)
    .map(({ name, argv, seed, shows, rate = ONE_OF_ONE }) => ({
      name,
      run: (context) =>
        runUntilReproduced(context, {
          argv,
          firstSeed: seed,
          rate,
          isWanted: ({ type, summary }) => shows.test(`${type}: ${summary}`),
        }),
    }))
