/**
 * Copies chunks of a data file to other offsets in the same file, like a misdirected disk write. The overwritten region
 * holds well-formed data that does not belong there.
 */
import { z } from 'zod'
import { type ClusterWith, type DataFile, type Random, random } from '../harness/index.ts'
import {
  type Damage,
  damageFields,
  defineDamageFault,
  findFilesToDamage,
  overwriteRanges,
} from './shared/damage.ts'

/** Attempts per requested copy. An attempt changes nothing if source and destination are already equal. */
const TRIES = 50

export default defineDamageFault({
  summary: 'overwrites parts of data files with other parts of the same file',
  schema: z.strictObject({
    ...damageFields,
    /** The number of copies on each node. */
    chunks: z.int().min(1).max(100),
    /** The chunk size. It is capped at half the file's size. */
    bytes: z.int().min(1).max(32_768),
  }),
  evidence: 'every overwritten part, read back from the file',
  draw: (draw) => ({ chunks: draw.int(1, 5), bytes: draw.pick([512, 4096, 16_384]) }),
  async damage(cluster, node, { glob, seed, chunks, bytes }) {
    const found = await findFilesToDamage(cluster, node, glob)
    const files = found.filter((file) => file.bytes >= 2)
    const draw = random(seed).fork(node)
    const damage: Damage[] = []
    for (
      let tries = 0;
      files.length > 0 && damage.length < chunks && tries < chunks * TRIES;
      tries++
    )
      damage.push(...(await copyPiece(cluster, node, draw.pick(files), bytes, draw)))
    if (damage.length > 0) return damage
    throw new Error(
      `no file that matches ${JSON.stringify(glob)} in ${node} has two different chunks`,
    )
  },
})

/** @returns no damage if source and destination are equal, or if the file has shrunk */
const copyPiece = async (
  cluster: ClusterWith<'disks'>,
  node: string,
  { path, bytes: length }: DataFile,
  most: number,
  draw: Random,
): Promise<readonly Damage[]> => {
  const bytes = Math.min(most, Math.floor(length / 2))
  const from = draw.int(0, length - bytes)
  const at = draw.int(0, length - bytes)
  const [piece, was] = (await cluster.disks.read(node, [
    { path, at: from, bytes },
    { path, at, bytes },
  ])) as [Buffer, Buffer]
  if (piece.length < bytes || was.length < bytes || piece.equals(was)) return []
  return overwriteRanges(cluster, node, [{ path, at, was, content: piece }])
}
