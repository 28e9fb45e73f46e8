/** Chooses the seed of the random tests. */
import { hash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, sep } from 'node:path'

/** Leaves room to add the number of an input, within the 32 bits that the generators use. */
const SEEDS = 1_000_000_000

/** Returns `SCHISM_SEED`, if it is set. @throws if it is no seed */
export const readGivenSeed = (env = process.env): number | undefined => {
  const given = env.SCHISM_SEED
  if (given === undefined || /^\d{1,9}$/.test(given)) return given ? Number(given) : undefined
  throw new Error(`SCHISM_SEED=${given}: expected an integer of at most nine digits`)
}

/** Hidden files, tests, the suite's own data, prose, and what commands leave behind. */
const IGNORED = /(^|\/)(\.[^/]*|node_modules|__pycache__|results\/runs)$|(\.test\.ts|\.md|suite\/\w+\.json)$/

const hashFiles = (folder: string): readonly string[] =>
  readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name)
    if (IGNORED.test(path.replaceAll(sep, '/'))) return []
    return entry.isDirectory() ? hashFiles(path) : hash('sha256', readFileSync(path))
  })

/** Returns a number that follows from the code in a folder and below it. Tests and prose do not count. */
export const deriveSeed = (folder: string): number =>
  Number.parseInt(hash('sha256', hashFiles(folder).toSorted().join()).slice(0, 12), 16) % SEEDS

const derived = new Map<string, number>()

/** Returns `SCHISM_SEED`, or else a seed that changes with the code beside a test file. */
export const chooseSeed = (testFile: string): number =>
  derived.getOrInsertComputed(dirname(testFile), (folder) => readGivenSeed() ?? deriveSeed(folder))
