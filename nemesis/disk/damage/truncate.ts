/**
 * Cuts bytes off the ends of data files, like a file system that kept the file but lost the last writes. A running node
 * that appends goes on at the new end or leaves a hole, depending on how it writes.
 */
import { z } from 'zod'
import { random } from '../../../harness/index.ts'
import {
  type DamagedRange,
  damagePlanFields,
  defineDamageFault,
  findFilesToDamage,
  fingerprintContent,
} from './damage.ts'

export default defineDamageFault({
  summary: 'truncates data files',
  schema: z.strictObject({
    ...damagePlanFields,
    /** The number of files to truncate on each node, if that many match. */
    files: z.int().min(1).max(1000),
    /** The maximum number of bytes to cut from a file. */
    bytes: z.int().min(1).max(65_536),
  }),
  evidence: 'every file has the planned length',
  generateFields: (rng) => ({ files: rng.int(1, 3), bytes: rng.pick([64, 1024, 16_384]) }),
  async damage(cluster, node, { glob, seed, files, bytes }) {
    const rng = random(seed).fork(node)
    const chosen = rng.shuffle(await findFilesToDamage(cluster, node, glob)).slice(0, files)
    const ranges = chosen.map(({ path, bytes: length }) => {
      const cut = rng.int(1, Math.min(bytes, length))
      return { path, at: length - cut, bytes: cut }
    })
    const found = await cluster.disks.read(node, ranges)
    const damage = ranges.map(async ({ path, at, bytes }, index): Promise<DamagedRange[]> => {
      const length = await cluster.disks.truncate(node, path, at)
      // Report no damage if the node has removed or shortened the file in the meantime.
      if (length === undefined) return []
      const was = fingerprintContent(found[index]!)
      return [{ node, path, at, bytes, was, is: '', took: length === at }]
    })
    return (await Promise.all(damage)).flat()
  },
})
