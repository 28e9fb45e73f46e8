/**
 * Flips single bits in data files, like a decaying disk, a bad cable or bad memory. The bits are chosen uniformly from
 * all bytes of the matching files. A running node may serve the data from its own cache and notice only much later;
 * `killFirst` makes it read the files again.
 */
import { z } from 'zod'
import { type ByteRange, type DataFile, type Random, random } from '../../../harness/index.ts'
import { damagePlanFields, defineDamageFault, findFilesToDamage, overwriteRanges } from './damage.ts'

export default defineDamageFault({
  summary: 'flips bits in data files',
  schema: z.strictObject({
    ...damagePlanFields,
    /** The number of bits to flip on each node, at most one per byte. */
    flips: z.int().min(1).max(1000),
  }),
  evidence: 'every changed byte, read back from the file',
  generateFields: (rng) => ({ flips: rng.int(1, 50) }),
  async damage(cluster, node, { glob, seed, flips }) {
    const files = await findFilesToDamage(cluster, node, glob)
    const rng = random(seed).fork(node)
    const candidates = Array.from({ length: flips }, () => ({
      ...pickRandomByte(files, rng),
      mask: 1 << rng.int(0, 7),
    }))
    // Keep one flip per byte: flipping the same bit twice would undo the damage.
    const ranges = [...new Map(candidates.map((flip) => [`${flip.path}:${flip.at}`, flip])).values()]
    const found = await cluster.disks.read(node, ranges)
    const changes = ranges.flatMap(({ path, at, mask }, index) => {
      const was = found[index]!
      return was.length === 1 ? [{ path, at, was, content: Buffer.from([was[0]! ^ mask]) }] : []
    })
    return overwriteRanges(cluster, node, changes)
  },
})

const pickRandomByte = (files: readonly DataFile[], rng: Random): ByteRange => {
  let at = rng.int(0, files.reduce((sum, { bytes }) => sum + bytes, 0) - 1)
  for (const { path, bytes } of files) {
    if (at < bytes) return { path, at, bytes: 1 }
    at -= bytes
  }
  return { path: files[0]!.path, at: 0, bytes: 1 }
}
