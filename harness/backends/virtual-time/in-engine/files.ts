/**
 * Collects local files and npm packages for a job container. Each keeps its path, so imports resolve there as they do
 * here.
 */
import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, type Stats, statSync } from 'node:fs'
import { dirname, join, posix, resolve } from 'node:path'
import { type ArchiveEntry, describeFile } from '../../shared/engine/archive.ts'

/** Lists a folder and the folders above it, the nearest first. */
export const listAncestors = (folder: string): readonly string[] =>
  dirname(folder) === folder ? [folder] : [folder, ...listAncestors(dirname(folder))]

/** In Debian's images, /bin, /sbin, /lib and /lib64 are links to folders of /usr. */
export const toMergedPath = (path: string): string => path.replace(/^\/(s?bin|lib|lib64)\//, '/usr$&')

/** Decides whether a file or folder below a root is left out. */
export type IsSkipped = (path: string, found: Stats) => boolean

/** Lists a file, or a folder with its contents. Only a link at the root is followed. */
export const walkTree = function* (
  path: string,
  isSkipped: IsSkipped,
  found = statSync(path, { throwIfNoEntry: false }),
): Generator<readonly [path: string, found: Stats]> {
  if (found === undefined) return
  yield [path, found]
  if (!found.isDirectory()) return
  for (const name of readdirSync(path).toSorted()) {
    const inner = join(path, name)
    const stats = lstatSync(inner, { throwIfNoEntry: false })
    if (stats !== undefined && !isSkipped(inner, stats)) yield* walkTree(inner, isSkipped, stats)
  }
}

interface Manifest {
  readonly dependencies?: object
  readonly optionalDependencies?: object
  readonly peerDependencies?: object
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>
  readonly os?: readonly string[]
}

const readManifest = (folder: string): Manifest => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))

/** Returns the folder from which Node would load a package. It may be a link. */
export const findPackageFolder = (name: string, from: string): string | undefined =>
  listAncestors(from)
    .map((folder) => join(folder, 'node_modules', name))
    .find((folder) => existsSync(join(folder, 'package.json')))

/** An optional peer, such as vitest, belongs to the user's own tools. */
const listDependencies = (manifest: Manifest): readonly string[] => [
  ...Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies }),
  ...Object.keys(manifest.peerDependencies ?? {}).filter((name) => !manifest.peerDependenciesMeta?.[name]?.optional),
]

export class FileSet {
  readonly files = new Map<string, Stats>()
  /** Maps paths that lead through links, such as those of pnpm's packages, to the real ones. */
  readonly links = new Map<string, string>()
  private readonly packages = new Set<string>()

  addTree(path: string, isSkipped: IsSkipped = () => false): void {
    for (const [file, found] of walkTree(path, isSkipped)) this.files.set(file, found)
  }

  /** Like `addTree`, for a path that may lead through links. Does nothing if it is missing. */
  addResolved(path: string, isSkipped?: IsSkipped): void {
    if (existsSync(path)) this.addTree(this.resolve(path), isSkipped)
  }

  /** Adds a library by the path at which a loader has found it. That path may lead through `..`. */
  addLibrary(path: string): void {
    const real = realpathSync.native(path)
    this.addTree(real)
    if (resolve(path) !== real) this.links.set(resolve(path), real)
    for (const { index } of path.matchAll(/\/\.\.(?=\/)/g)) {
      const folder = realpathSync.native(path.slice(0, index))
      this.files.set(folder, statSync(folder))
    }
  }

  private resolve(path: string): string {
    const real = realpathSync.native(path)
    if (real !== path) this.links.set(path, real)
    return real
  }

  /** Adds an installed package with all its dependencies. Those that are missing, or not for Linux, are left out. */
  addPackage(name: string, from: string): void {
    const path = findPackageFolder(name, from)
    if (path === undefined || name === 'schism') return
    const folder = this.resolve(path)
    if (this.packages.has(folder)) return
    this.packages.add(folder)
    const { os = [] } = readManifest(folder)
    if (os.some((one) => !one.startsWith('!')) && !os.includes('linux')) return
    this.addTree(folder, (inner) => /[\\/](node_modules|\.git)$/.test(inner))
    this.addDependencies(folder)
  }

  addDependencies(folder: string): void {
    for (const name of listDependencies(readManifest(folder))) this.addPackage(name, folder)
  }

  /** @param toName gives the path of a local file in the container */
  async *listEntries(toName: (path: string) => string): AsyncGenerator<ArchiveEntry> {
    const isLink = (path: string) => this.links.has(path) || this.files.get(path)?.isSymbolicLink()
    for (const [path, found] of this.files) {
      if (this.links.has(path)) continue
      const entry = await describeFile(path, toName(path), found)
      if (entry !== undefined) yield entry
    }
    for (const [path, folder] of this.links) {
      // The link above it leads to the real file, which this link would replace.
      if (listAncestors(dirname(path)).some(isLink)) continue
      const name = toName(path)
      if (name === toName(folder)) continue
      const linkname = posix.relative(posix.dirname(name), toName(folder))
      yield { header: { name, type: 'symlink', linkname } }
    }
  }
}
