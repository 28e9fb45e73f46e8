/** Lets the programs of a project start in a job container as they do on this host. */
import { realpathSync } from 'node:fs'
import { delimiter, dirname } from 'node:path'
import { listInstalledPrograms, listLibraryPaths } from './commands.ts'
import { listCachedFolders, listLibraries, SHARED_OBJECT } from './libraries.ts'
import type { Project } from './project.ts'

export interface BroughtPrograms {
  /** The variables by which the runners find the programs and their libraries. */
  readonly variables: Readonly<Record<string, string>>
  /** The folders for the loader's cache; undefined if the image has all libraries. */
  readonly cachedFolders: readonly string[] | undefined
}

/**
 * Adds the loaders and libraries of all programs in a project to its files. Those that the command does not name count
 * too, because a node may start a helper or load a plug-in.
 * @param present the libraries that the image has
 */
export const addHostPrograms = (
  { set, named }: Project,
  words: readonly string[],
  cwd: string,
  present: readonly string[],
): BroughtPrograms => {
  const { LD_LIBRARY_PATH, PATH = '' } = process.env
  const libraryPath = [...listLibraryPaths(words), ...(LD_LIBRARY_PATH ? [LD_LIBRARY_PATH] : [])].join(delimiter)
  const searched = named.map((path) => realpathSync.native(path))
  const programs = [...set.files]
    .filter(([path, found]) => found.isFile() && (found.mode & 0o111 || SHARED_OBJECT.test(path)))
    .map(([path]) => path)
  const all = listLibraries(programs, { cwd, libraryPath, searched })
  const added = all.filter((path) => !present.includes(path))
  for (const path of added) set.addLibrary(path)
  const installed = listInstalledPrograms(words).map((path) => dirname(path))
  const folders = PATH.split(delimiter).filter((folder) => installed.includes(folder.replace(/\/+$/, '')))
  return {
    variables: { PATH: folders.join(delimiter), ...(LD_LIBRARY_PATH && { LD_LIBRARY_PATH }) },
    cachedFolders: added.length === 0 ? undefined : listCachedFolders([...present, ...added]),
  }
}
