/** Carries the files of a run from the store of another machine into this one's. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isInside, relativePath } from '../../results/platform.ts'
import { claimFolder, isSchismOutput, updateLatestLink, withFileError } from '../../results/store.ts'
import { EnvironmentError } from '../base/errors.ts'
import type { RunResult } from './executor.ts'

export interface ResultWithFiles {
  readonly result: RunResult
  /** Maps paths in the store to their contents, in Base64. */
  readonly files: Readonly<Record<string, string>>
}

/** If a run's files exceed this size, the largest are omitted. A Node string holds at most 512 MB. */
const MAX_BYTES = 256 * 2 ** 20

/**
 * Takes the files of a run out of a worker's store.
 * @param to the coordinator's store, which replaces the worker's in all paths
 */
export const collectFiles = (result: RunResult, from: string, to: string): ResultWithFiles => {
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
        ? `left out: ${stat.size} bytes are too many to send\n`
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

/**
 * A search later removes a result's folder.
 * @throws EnvironmentError unless that is a new one in the store, and has all the files
 */
export const requireOwnFolder = (
  { result: { folder }, files = {} }: Pick<ResultWithFiles, 'result'> & Partial<ResultWithFiles>,
  store: string,
): void => {
  const isNew = folder === undefined || (resolve(folder, '..') === resolve(store) && !existsSync(folder))
  const isOwn = (name: string) => folder !== undefined && isInside(folder, resolve(store, name))
  if (!isNew || !Object.keys(files).every(isOwn))
    throw new EnvironmentError(`a runner sent files that are not those of a new run in ${store}`)
}

/**
 * Writes the files of a run into the coordinator's store.
 * @throws StoreError, EnvironmentError for a path outside the store
 */
export const writeFiles = (files: Readonly<Record<string, string>>, store: string): void => {
  for (const [name, content] of Object.entries(files)) {
    const path = resolve(store, name)
    if (!isInside(store, path)) throw new EnvironmentError(`a worker sent the file ${name}, which is outside its run`)
    withFileError(path, 'cannot be written', () => {
      if (!isSchismOutput(store) && name.includes('/')) claimFolder(resolve(store, name.split('/')[0]!))
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, Buffer.from(content, 'base64'))
    })
  }
  const [first] = Object.keys(files)
  if (first !== undefined) updateLatestLink(store, first.split('/')[0]!)
}
