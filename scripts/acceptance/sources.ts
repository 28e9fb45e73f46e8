/** Finds the files that a result depends on. The engine is not among them: CI tests it at every commit. */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'

export const root = join(import.meta.dirname, '../..')

const isSource = (name: string): boolean => !/^\.|\.(test\.ts|test-helper\.ts|md)$/.test(name)

/** The files in a folder, without tests and prose. */
export const listSources = (folder: string): readonly string[] =>
  readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && isSource(entry.name))
    .map(({ parentPath, name }) => join(parentPath, name))

const listImports = (file: string): readonly string[] =>
  [...readFileSync(file, 'utf8').matchAll(/(?:from |import\()'(\.[^']+)'/g)].map(([, path]) =>
    join(dirname(file), path!),
  )

/**
 * The files of a system: its own, and those that it imports from its family, such as systems/sql/. A folder counts as a whole,
 * because a system also names files that it copies into its nodes.
 * @param entry the file that exports the system
 */
export const listSystemSources = (entry: string): readonly string[] => {
  const systems = join(root, 'systems')
  const family = join(systems, relative(systems, entry).split(sep)[0]!)
  const files = new Set([entry])
  // The loop also visits the files that it adds.
  for (const file of files) {
    const isAmongOtherSystems = dirname(file) === family && entry !== join(family, 'index.ts')
    const siblings = isAmongOtherSystems ? [] : listSources(dirname(file))
    const imported = listImports(file).filter((path) => path.startsWith(family + sep))
    for (const found of [...siblings, ...imported]) files.add(found)
  }
  return [...files]
}

/** A short hash of the contents of files, and of further inputs. It does not depend on where the files are. */
export const digest = (files: readonly string[], inputs: unknown = null): string => {
  const hash = (text: string): string => createHash('sha256').update(text).digest('hex')
  const contents = files.map((file) => hash(readFileSync(file, 'utf8'))).toSorted()
  return hash(JSON.stringify([contents, inputs])).slice(0, 16)
}
