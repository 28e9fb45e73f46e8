/** Chooses the seed of the random tests. */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Leaves room to add the number of an input, within the 32 bits that the generators use. */
const SEEDS = 1_000_000_000

/** Returns `SCHISM_SEED`, or else a number that follows from the commit. Without git, the changelog stands in for the commit. */
export const chooseSeed = (root: string, env = process.env): number => {
  const given = env.SCHISM_SEED
  if (given !== undefined) {
    if (!/^\d{1,9}$/.test(given))
      throw new Error(`SCHISM_SEED=${given}: expected an integer of at most nine digits`)
    return Number(given)
  }
  const git = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root })
  const version = git.status === 0 ? git.stdout : readFileSync(join(root, 'CHANGELOG.md'))
  return createHash('sha256').update(version).digest().readUInt32BE() % SEEDS
}
