/** Chooses the seed of the random tests. */
import { dirname } from 'node:path'
import { digest, listSources } from '../acceptance/sources.ts'

/** Leaves room to add the number of an input, within the 32 bits that the generators use. */
const SEEDS = 1_000_000_000

/** Returns `SCHISM_SEED`, if it is set. @throws if it is no seed */
export const readGivenSeed = (env = process.env): number | undefined => {
  const given = env.SCHISM_SEED
  if (given === undefined || /^\d{1,9}$/.test(given)) return given ? Number(given) : undefined
  throw new Error(`SCHISM_SEED=${given}: expected an integer of at most nine digits`)
}

/** Returns a number that follows from the code in a folder and below it. Tests and prose do not count. */
export const deriveSeed = (folder: string): number =>
  Number.parseInt(digest(listSources(folder), null, folder).slice(0, 12), 16) % SEEDS

const derived = new Map<string, number>()

/** Returns `SCHISM_SEED`, or else a seed that changes with the code beside a test file. */
export const chooseSeed = (testFile: string): number => {
  const folder = dirname(testFile)
  if (!derived.has(folder)) derived.set(folder, readGivenSeed() ?? deriveSeed(folder))
  return derived.get(folder)!
}
