/** Carries the result of a run and its files from a worker to the coordinator. */
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { gunzip, gzip } from 'node:zlib'
import { isInside, relativePath } from '../../../results/platform.ts'
import { updateLatestLink, withFileError } from '../../../results/store.ts'
import { EnvironmentError } from '../../base/errors.ts'
import type { RunResult } from '../executor.ts'
import { BadEntry, parseEntry } from './entries.ts'
import { type JobResultPayload, jobResultSchema } from './protocol.ts'
import type { Signer } from './signer.ts'

/** If a run's files exceed this size, the largest are omitted. A Node string holds at most 512 MB. */
const MAX_BYTES = 256 * 2 ** 20

/**
 * Takes the files of a run out of a worker's store.
 * @param to the coordinator's store, which replaces the worker's in all paths
 */
export const collectFiles = (result: RunResult, from: string, to: string): JobResultPayload => {
  const { folder } = result
  if (folder === undefined) return { result, files: {} }
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  const found = names
    .map((name) => ({ path: join(folder, name), stat: statSync(join(folder, name)) }))
    .filter(({ stat }) => stat.isFile())
    .toSorted((a, b) => a.stat.size - b.stat.size)
  const files: Record<string, string> = {}
  let bytes = 0
  for (const { path, stat } of found) {
    bytes += stat.size
    // latin1 keeps every byte as it is.
    const [old, fresh] = [from, to].map((text) => Buffer.from(text).toString('latin1'))
    const text =
      bytes > MAX_BYTES
        ? `left out: ${stat.size} bytes are too many for the queue\n`
        : readFileSync(path, 'latin1').replaceAll(old!, () => fresh!)
    const name = relativePath(from, path) + (bytes > MAX_BYTES ? '.left-out' : '')
    files[name] = Buffer.from(text, 'latin1').toString('base64')
  }
  rmSync(folder, { recursive: true, force: true })
  const moved = JSON.stringify(result, (_, value) =>
    typeof value === 'string' ? value.replaceAll(from, () => to) : value,
  )
  return { result: JSON.parse(moved), files }
}

/** Writes the files of a run into the coordinator's store. @throws StoreError, EnvironmentError for a path outside the store */
export const writeFiles = (files: Readonly<Record<string, string>>, store: string): void => {
  for (const [name, content] of Object.entries(files)) {
    const path = resolve(store, name)
    if (!isInside(store, path))
      throw new EnvironmentError(`a worker sent the file ${name}, which is outside its run`)
    withFileError(path, 'cannot be written', () => {
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, Buffer.from(content, 'base64'))
    })
  }
  const [first] = Object.keys(files)
  if (first !== undefined) updateLatestLink(store, first.split('/')[0]!)
}

/** Results below this size are not worth compressing: that would take longer than sending them. */
const SMALL_BYTES = 2 ** 16

/** Serializes, compresses and signs a result. @param key its Redis key, which the signature covers */
export const packJobResult = async (
  signer: Signer,
  key: string,
  delivery: JobResultPayload,
): Promise<Buffer> => {
  const text = JSON.stringify(delivery)
  const packed = text.length < SMALL_BYTES ? text : await promisify(gzip)(text, { level: 1 })
  return signer.seal(key, packed)
}

/** Verifies, decompresses and parses a result. The signature is checked first, so untrusted data is never decompressed. */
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
