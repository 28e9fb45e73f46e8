/**
 * Finds the loaders and shared libraries of this host's programs. In a job container each gets its path from here, and
 * replaces Debian's file. Debian's own programs keep working, because their glibc never gets older.
 *
 * Each program's own loader does the search, as for `ldd`. So RPATH, LD_LIBRARY_PATH and the loader's cache count
 * exactly as they do when the program starts.
 */
import { openSync, readFileSync, realpathSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { execaSync } from 'execa'
import { tryOr } from '../../../../checkers/core/try-or.ts'
import { withDescriptor } from '../../../../results/regular-file.ts'
import { DEBIAN_GLIBC, isFile } from '../../../base/platform.ts'
import { Elf, readString } from '../code/elf.ts'
import { toMergedPath } from './files.ts'

/** These parts of glibc work only with the same version of the others, so a program brings them all. */
const GLIBC_PARTS = [
  ...['c.so.6', 'm.so.6', 'mvec.so.1', 'dl.so.2', 'pthread.so.0', 'rt.so.1', 'util.so.1', 'anl.so.1', 'nsl.so.1'],
  ...['resolv.so.2', 'nss_files.so.2', 'nss_dns.so.2', 'nss_compat.so.2', 'thread_db.so.1'],
].map((name) => `lib${name}`)
const LOADER = /^ld(-linux|-musl|-\d|\.so)/
export const SHARED_OBJECT = /\.(so[.\d]*|node)$/
/** A string by which a program may load a library while it runs. */
const LOADED_NAME = /(?<![\w./+-])[\w./+-]{1,255}\.so(\.\d+)*(?=\0)/g
/** The loader prints `NAME => PATH (ADDRESS)`, or only `PATH (ADDRESS)`. */
const LISTED_PATH = /^\t(?:.* => )?(.*\/.*) \(0x\w+\)$/gm
/** Debian's `ldconfig` searches this folder by itself, after those that it is given. */
const DEBIAN_FOLDER = /^\/usr\/lib\/\w+-linux-gnu$/
const SYSTEM_FOLDER = /^(\/usr)?\/lib/
const LOADER_CACHE = '/etc/ld.so.cache'

/** Returns the loader that a file names; '' for a dynamic file without one, undefined for any other file. */
const readLoader = (file: string): string | undefined =>
  tryOr(undefined, () =>
    withDescriptor(openSync(file, 'r'), (fd) => {
      const elf = new Elf(fd)
      return elf.has('.dynamic') ? readString(elf.readSection('.interp').bytes, 0) : undefined
    }),
  )

export interface Search {
  readonly cwd?: string
  /** The value of LD_LIBRARY_PATH. */
  readonly libraryPath?: string
  /** The files that are also searched for the names of libraries, which they may load by `dlopen`. */
  readonly searched?: readonly string[]
}

const askLoader = (file: string, { cwd = '/', libraryPath = '', searched = [] }: Search): string[] => {
  const named = readLoader(file)
  // A plug-in or an addon of Node has no loader of its own.
  const loader = named === '' && SHARED_OBJECT.test(file) ? readLoader(process.execPath) : named
  if (!loader || !LOADER.test(basename(loader))) return []
  const isMusl = basename(loader).includes('musl')
  const loaded = searched.includes(file) ? (readFileSync(file, 'latin1').match(LOADED_NAME) ?? []) : []
  const env = {
    // Unlike with `--list`, glibc then goes on after a missing library. It runs no code of the listed files.
    LD_TRACE_LOADED_OBJECTS: '1',
    LD_LIBRARY_PATH: libraryPath,
    LD_PRELOAD: [...(isMusl ? [] : GLIBC_PARTS), ...new Set(loaded)].join(' '),
  }
  const options = { cwd, env, extendEnv: false, reject: false, stdin: 'ignore' } as const
  const { stdout = '' } = execaSync(loader, [...(isMusl ? ['--list'] : []), file], options)
  const listed = Array.from(stdout.matchAll(LISTED_PATH), ([, path]) => path!)
  // `resolve` would remove `..`, but the container needs the folders through which the loader goes.
  return [loader, ...listed].map((path) => (path.startsWith('/') ? path : `${cwd}/${path}`)).filter(isFile)
}

/** Debian's glibc runs the programs of an older one, but not the other way round. */
const isOutdated = (): ((path: string) => boolean) => {
  const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } }
  const isOld = Number.parseInt(header.glibcVersionRuntime?.split('.')[1] ?? '', 10) < DEBIAN_GLIBC
  return (path) =>
    isOld && SYSTEM_FOLDER.test(path) && (GLIBC_PARTS.includes(basename(path)) || /\/ld-linux/.test(path))
}

/**
 * Lists the loaders and libraries that these files need, directly or not. Files other than programs are ignored.
 * @param files real paths, because `$ORIGIN` stands for the folder of a program's real file
 */
export const listLibraries = (files: readonly string[], search: Search = {}): readonly string[] => {
  const found = new Set<string>()
  const [waiting, searched] = [new Set(files), [...(search.searched ?? [])]]
  for (const file of waiting)
    for (const path of askLoader(file, { ...search, searched })) {
      found.add(path)
      // A library of a searched file may load further ones. Those of the system name many that they never load.
      if (!searched.includes(file) || SYSTEM_FOLDER.test(path) || waiting.has(realpathSync.native(path))) continue
      searched.push(realpathSync.native(path))
      waiting.add(searched.at(-1)!)
    }
  const isLeftOut = isOutdated()
  return [...found].filter((path) => !isLeftOut(path))
}

/** The folders that `ldconfig` must add to the container's cache, because this host's cache has libraries there. */
export const listCachedFolders = (libraries: readonly string[]): readonly string[] => {
  const cache = isFile(LOADER_CACHE) ? readFileSync(LOADER_CACHE) : Buffer.alloc(0)
  const cached = libraries.filter((path) => cache.includes(`${path}\0`))
  const folders = cached.map((path) => dirname(toMergedPath(resolve(path))))
  return [...new Set(folders)].filter((folder) => !DEBIAN_FOLDER.test(folder))
}
