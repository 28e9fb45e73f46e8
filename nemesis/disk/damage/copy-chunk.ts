/**
 * Copies chunks of a data file to other offsets in the same file, like a misdirected disk write. The overwritten region
 * holds well-formed data that does not belong there.
 */
import { z } from 'zod'
import { type ClusterWith, type DataFile, type Random, random } from '../../../harness/index.ts'
import { type DamagedRange, damagePlanFields, defineDamageFault, findFilesToDamage, overwriteRanges } from './damage.ts'

/**
 * How often each requested copy is attempted. An attempt fails if its random source and destination hold the same
 * bytes.
 */
const ATTEMPTS_PER_COPY = 50

export default defineDamageFault({
  summary: 'overwrites parts of data files with other parts of the same file',
  schema: z.strictObject({
    ...damagePlanFields,
    /** The number of copies on each node. */
    chunks: z.int().min(1).max(100),
    /** The chunk size. It is capped at half the file's size. */
    bytes: z.int().min(1).max(32_768),
  }),
  evidence: 'every overwritten part, read back from the file',
  generateFields: (rng) => ({ chunks: rng.int(1, 5), bytes: rng.pick([512, 4096, 16_384]) }),
  async damage(cluster, node, { glob, seed, chunks, bytes }) {
    const found = await findFilesToDamage(cluster, node, glob)
    const files = found.filter((file) => file.bytes >= 2)
    const rng = random(seed).fork(node)
    const damage: DamagedRange[] = []
    for (let tries = 0; files.length > 0 && damage.length < chunks && tries < chunks * ATTEMPTS_PER_COPY; tries++)
      damage.push(...(await copyRandomChunk(cluster, node, rng.pick(files), bytes, rng)))
    if (damage.length > 0) return damage
    throw new Error(`no file that matches ${JSON.stringify(glob)} in ${node} has two different chunks`)
  },
})

/**
 * Copies one random chunk within a file. Returns no damage if both ranges hold the same bytes, or if the file has
 * shrunk.
 */
const copyRandomChunk = async (
  cluster: ClusterWith<'disks'>,
  node: string,
  { path, bytes: length }: DataFile,
  maxBytes: number,
  rng: Random,
): Promise<readonly DamagedRange[]> => {
  const bytes = Math.min(maxBytes, Math.floor(length / 2))
  const from = rng.int(0, length - bytes)
  const at = rng.int(0, length - bytes)
  const [chunk, was] = (await cluster.disks.read(node, [
    { path, at: from, bytes },
    { path, at, bytes },
  ])) as [Buffer, Buffer]
  if (chunk.length < bytes || was.length < bytes || chunk.equals(was)) return []
  return overwriteRanges(cluster, node, [{ path, at, was, content: chunk }])
}
