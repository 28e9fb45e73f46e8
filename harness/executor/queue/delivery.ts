/** Carries the result of a run from a worker to the coordinator. */
import { promisify } from 'node:util'
import { gunzip, gzip } from 'node:zlib'
import { shortenPath } from '../../../results/replay-command.ts'
import type { ReportText } from '../../judge/report.ts'
import { BadEntry, parseEntry } from './entries.ts'
import { type JobResultPayload, jobResultSchema } from './protocol.ts'
import type { Signer } from './signer.ts'

/** Results below this size are not worth compressing: that would take longer than sending them. */
const SMALL_BYTES = 2 ** 16

/** Serializes, compresses and signs a result. @param key its Redis key, which the signature covers */
export const packJobResult = async (signer: Signer, key: string, delivery: JobResultPayload): Promise<Buffer> => {
  const text = JSON.stringify(delivery)
  const packed = text.length < SMALL_BYTES ? text : await promisify(gzip)(text, { level: 1 })
  return signer.seal(key, packed)
}

/**
 * Verifies, decompresses and parses a result. The signature is checked first, so untrusted data is never decompressed.
 */
export const unpackJobResult = async (
  signer: Signer,
  key: string,
  sealed: Buffer,
): Promise<JobResultPayload | BadEntry> => {
  const packed = signer.unseal(key, sealed)
  if (packed === undefined) return new BadEntry('result', 'signature')
  const isPlain = packed[0] === '{'.charCodeAt(0)
  const text = isPlain ? packed : await promisify(gunzip)(packed).catch(() => '')
  return parseEntry<JobResultPayload>('result', jobResultSchema, text.toString())
}

/** A worker cannot shorten paths, because it does not know the coordinator's working directory. */
export const shortenEnding = (report: ReportText, store: string): ReportText => {
  const { screen } = report
  if (screen === undefined) return report
  return { ...report, screen: { ...screen, ending: screen.ending.replaceAll(store, () => shortenPath(store) || '.') } }
}
