/** Finds and names the files that the nodes of a program have written to their layers over the user's folders. */
import { lstatSync, readdirSync, type Stats } from 'node:fs'
import { join } from 'node:path'
import type { Observation } from '../../../../checkers/shared/fault-events.ts'
import { relativePath } from '../../../../results/platform.ts'
import { collectErrorMessages } from '../../../base/errors.ts'

export interface ChangedFile {
  /** The path that it would have among the user's files. */
  readonly path: string
  /** Whether the user's file has content, which the node may have read. */
  readonly isInherited: boolean
  /** The node has only read it, and has changed another file of its folder. */
  readonly isUnchanged?: true
}

export interface NodeChanges {
  readonly node: string
  readonly files: readonly ChangedFile[]
  /** Whether its data folder has any file. */
  readonly hasData: boolean
}

/** Runtimes keep compiled code in these folders. */
const CACHES = ['.cache', '__pycache__']
const MAX_NAMED = 5

/** A copy keeps its time only to the millisecond. */
const isSame = (file: Stats, original: Stats): boolean =>
  file.isSymbolicLink()
    ? original.isSymbolicLink()
    : file.size === original.size && Math.abs(file.mtimeMs - original.mtimeMs) <= 1

/**
 * Compares a copy of a folder, or the upper folder of an overlay, with the user's folder. An overlay marks a removed
 * file with a device.
 */
export const compareFolders = (layer: string, original: string): readonly ChangedFile[] => {
  const changed: ChangedFile[] = []
  const visit = (inner: string, path: string): void => {
    const file = lstatSync(inner)
    if (file.isDirectory()) {
      // A node may still be running, and remove files meanwhile.
      for (const name of readdirSync(inner).toSorted())
        if (!CACHES.includes(name)) collectErrorMessages(() => visit(join(inner, name), join(path, name)))
      return
    }
    const before = lstatSync(path, { throwIfNoEntry: false })
    // A copy has links to the folders of packages.
    if (
      before === undefined
        ? file.isCharacterDevice()
        : isSame(file, before) || (file.isSymbolicLink() && before.isDirectory())
    )
      return
    changed.push({ path, isInherited: before !== undefined && before.size > 0 })
  }
  collectErrorMessages(() => visit(layer, original))
  return changed
}

const nameFiles = (files: readonly ChangedFile[]): readonly string[] => {
  const names = [...new Set(files.map(({ path }) => relativePath(process.cwd(), path)))]
  return names.length > MAX_NAMED ? [...names.slice(0, MAX_NAMED), `${names.length - MAX_NAMED} more`] : names
}

/** A node that uses its data folder keeps its data there, so its other files explain no answer. */
export const describeChanges = (changes: readonly NodeChanges[]): readonly Observation[] => {
  const writers = changes.filter(({ files }) => files.length > 0)
  if (writers.length === 0) return []
  const names = nameFiles(writers.flatMap(({ files }) => files.filter(({ isUnchanged }) => !isUnchanged)))
  const nodes = writers.map(({ node }) => node).join(', ')
  const message = `${nodes} wrote outside $SCHISM_DATA: ${names.join(', ')}; no fault affects these files, and yours are unchanged`
  const inherited = writers.flatMap(({ files, hasData }) => files.filter(({ isInherited }) => isInherited && !hasData))
  return [
    { kind: 'warning', message },
    { kind: 'outside-files', files: names, inherited: nameFiles(inherited) },
  ]
}
