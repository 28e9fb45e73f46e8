/**
 * Builds the image of a job container. It has the very files of schism and its dependencies that this process runs, so
 * both sides agree on every message, and clients send the same bytes as they would here.
 */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, realpathSync } from 'node:fs'
import { hostname } from 'node:os'
import { basename, dirname, join, posix } from 'node:path'
import { quoteForPosix } from '../../../../results/command-line.ts'
import { isInside, relativePath } from '../../../../results/platform.ts'
import { isFile, isHostLike, isNodePortable, toNodeArchitecture } from '../../../base/platform.ts'
import { withTempFolder } from '../../../base/temp-folder.ts'
import { pathInPackage } from '../../../base/version.ts'
import { CONDA_NODE } from '../../../plugin/container.ts'
import { type ArchiveEntry, packEntries } from '../../shared/engine/archive.ts'
import { buildImage, type PreparedImage } from '../../shared/engine/build.ts'
import { computeImageTag } from '../../shared/engine/dockerfile.ts'
import { callEngine, describeEngine, type Engine } from '../../shared/engine/engine.ts'
import { type BuildRequest, ensureDebianImage, prepareImage } from '../../shared/engine/images.ts'
import { labelKeys } from '../../shared/engine/labels.ts'
import { downloadFromNpm } from '../../shared/engine/npm.ts'
import { readPins } from '../../shared/engine/pins.ts'
import { ensureSupervisor } from '../build.ts'
import { FileSet, findPackageFolder, listAncestors, toMergedPath } from './files.ts'
import { listCachedFolders, listLibraries } from './libraries.ts'
import { buildLdconfigCommand, containerPaths } from './protocol.ts'

/** The Debian packages of each job image. A static busybox can run in the container of any image. */
export const BASIC_PACKAGES = ['busybox-static', 'libstdc++6', 'libatomic1']
export const BUILD_TOOLS = { packages: ['gcc', 'libc6-dev'] }
const PACKAGE_PARTS = ['package.json', 'dist', 'corpus/known-bugs']
const PACKAGES_FOLDER = '/opt/schism'
/** No process reads these. */
const UNUSED_FILES = /\.(d\.[cm]?ts|map|md|tsbuildinfo)$/
const SMALL_FILE_BYTES = 2 ** 16

const findRoot = (): string => realpathSync.native(pathInPackage('.') || '.')

/** The only native code that a runner needs, as `NAME@VERSION`. npm has installed it only for this host's platform. */
export const nameBundlerBinding = (processor: string): string => {
  const manifest = join(findPackageFolder('rolldown', findRoot())!, 'package.json')
  const { version } = JSON.parse(readFileSync(manifest, 'utf8'))
  return `@rolldown/binding-linux-${toNodeArchitecture(processor)}-gnu@${version}`
}

/** schism's files, and where they go in the image. */
interface Installation {
  readonly set: FileSet
  readonly root: string
  toImagePath(path: string): string
}

const readInstallation = (): Installation => {
  const root = findRoot()
  const set = new FileSet()
  for (const part of PACKAGE_PARTS) set.addTree(join(root, part))
  set.addDependencies(root)
  for (const path of set.files.keys()) if (UNUSED_FILES.test(path)) set.files.delete(path)
  const paths = [...set.files.keys(), ...set.links.keys()]
  const common = listAncestors(root).find(
    (folder) => basename(folder) !== 'node_modules' && paths.every((one) => isInside(folder, one)),
  )!
  const toImagePath = (path: string) => posix.join(PACKAGES_FOLDER, relativePath(common, path))
  return { set, root, toImagePath }
}

let installation: Installation | undefined

export interface JobImage extends PreparedImage {
  /** The path of the relay's module in the image. */
  readonly relay: string
  /** The loader and the libraries of this host that the image has. */
  readonly libraries: readonly string[]
}

/** What an image takes from a Linux host with the engine's processor. */
interface HostParts {
  /** Clients on virtual time run in this Node, and another version or even another path would give other histories. */
  readonly hasNode: boolean
  /** The folder of the supervisor that this host has built. It saves the engine a compiler. */
  readonly supervisor?: string | undefined
  readonly libraries: readonly string[]
}

const findHostParts = async (processor: string): Promise<HostParts> => {
  if (!isHostLike(processor)) return { hasNode: false, libraries: [] }
  const hasNode = isNodePortable()
  const supervisor = await ensureSupervisor().catch(() => undefined)
  // With the shell comes glibc, which could not be replaced in a running container.
  const programs = ['/bin/sh', ...(hasNode ? [process.execPath] : []), ...(supervisor ? [supervisor] : [])]
  const libraries = listLibraries(programs.filter(isFile).map((path) => realpathSync.native(path)))
  return { hasNode, supervisor: supervisor && dirname(supervisor), libraries }
}

/** npm has installed the bundler's native code only for this host. Returns where the engine's goes, if that differs. */
const findMissingBinding = ({ root, toImagePath }: Installation, binding: string): string | undefined => {
  const name = binding.slice(0, binding.lastIndexOf('@'))
  const bundler = realpathSync.native(findPackageFolder('rolldown', root)!)
  return findPackageFolder(name, bundler) === undefined ? toImagePath(join(bundler, 'node_modules', name)) : undefined
}

interface Recipe {
  readonly base: string
  /** The image in which the supervisor is built, unless the host has built it. */
  readonly compiler: string | undefined
  readonly bindingFolder: string | undefined
  readonly host: HostParts
}

/** The engine compresses and unpacks each layer, so the large files are written only once, by a single step. */
const renderDockerfile = ({ base, compiler, bindingFolder, host }: Recipe): string => {
  const { cache, loaderCache, supervisor, transfer } = containerPaths
  const finish = [
    `mkdir -p ${cache}/schism/servers ${transfer}`,
    buildLdconfigCommand(listCachedFolders(host.libraries)).map(quoteForPosix).join(' '),
    `ln -sf ${loaderCache} /etc/ld.so.cache`,
    `cp /bin/busybox ${transfer}`,
    ...(bindingFolder ? [`mkdir -p "${posix.dirname(bindingFolder)}"`, `mv /package "${bindingFolder}"`] : []),
    // The user's project may be in /root, and each user of the container needs the other two folders.
    `chmod 755 /root && chmod -R 777 ${cache} ${transfer}`,
  ]
  const compile = [
    `FROM ${compiler} AS supervisor`,
    'COPY supervisor /sources',
    `RUN mkdir ${supervisor} && sh /sources/build.sh ${supervisor}`,
  ]
  return [
    ...(compiler ? compile : []),
    `FROM ${base}`,
    ...(compiler ? [`COPY --from=supervisor ${supervisor} ${supervisor}`] : []),
    ...(bindingFolder ? ['ADD binding.tgz /'] : []),
    'COPY image /',
    // Until ldconfig has run, the host's loader may find Debian's glibc, so only static programs work.
    `RUN ${JSON.stringify(['/bin/busybox', 'sh', '-c', finish.join(' && ')])}`,
    ...(host.hasNode ? [`ENV PATH="${dirname(process.execPath)}:$PATH"`] : []),
  ].join('\n')
}

/** A set of files, with the function that gives their names in the build context. */
type ContextPart = readonly [set: FileSet, toName: (path: string) => string]

const listContextParts = ({ set, root, toImagePath }: Installation, host: HostParts): readonly ContextPart[] => {
  const programs = new FileSet()
  if (host.hasNode) programs.addTree(process.execPath)
  for (const path of host.libraries) programs.addLibrary(path)
  const supervisor = new FileSet()
  const from = host.supervisor ?? join(root, 'dist/harness/backends/virtual-time/supervisor')
  const to = host.supervisor === undefined ? 'supervisor' : `image${containerPaths.supervisor}`
  supervisor.addTree(from)
  return [
    [set, (path) => `image${toImagePath(path)}`],
    [programs, (path) => `image${toMergedPath(path)}`],
    [supervisor, (path) => posix.join(to, relativePath(from, path))],
  ]
}

const listContext = async function* (Dockerfile: string, parts: readonly ContextPart[]): AsyncGenerator<ArchiveEntry> {
  yield { header: { name: 'Dockerfile' }, text: Dockerfile }
  for (const [set, toName] of parts)
    for await (const { header, path } of set.listEntries(toName)) {
      // A stream for each of the thousands of small files would cost several seconds.
      const content = path && (header.size! < SMALL_FILE_BYTES ? { text: readFileSync(path) } : { path })
      // The container's user must be able to read the files, whatever umask has installed them.
      yield { header: { ...header, mode: 0o755 }, ...content }
    }
}

/**
 * Builds the image if schism or this host's libraries have changed since its last use. Each installation of schism has
 * one name for each list of packages. A new build takes the name from the old one, which `schism clean` then removes.
 * @param packages further Debian packages, such as the runtime of a program
 * @throws EnvironmentError
 */
export const ensureJobImage = async (
  engine: Engine,
  packages: readonly string[],
  request: BuildRequest,
): Promise<JobImage> => {
  installation ??= readInstallation()
  const { root, toImagePath } = installation
  const { progress, signal } = request
  const { processor } = await describeEngine(engine)
  const host = await findHostParts(processor)
  const debian = [...BASIC_PACKAGES, ...packages]
  const source = host.hasNode ? { packages: debian } : { conda: [CONDA_NODE], debian }
  const base = await prepareImage(engine, 'runtimes', source, request)
  const compiler = host.supervisor ? undefined : await ensureDebianImage(engine, 'compiler', BUILD_TOOLS, request)
  const binding = nameBundlerBinding(processor)
  const bindingFolder = findMissingBinding(installation, binding)
  const Dockerfile = renderDockerfile({ base: base.name, compiler: compiler?.name, bindingFolder, host })
  const parts = listContextParts(installation, host)

  const name = computeImageTag('virtual-time', debian.join(), root)
  const relay = toImagePath(join(root, 'dist/packed/harness/backends/virtual-time/in-engine/relay.js'))
  const contents = { relay, libraries: host.libraries }
  const digest = digestContext(`${base.id}\n${Dockerfile}`, parts)
  const known = await callEngine(`inspect image ${name}`, () => engine.getImage(name).inspect(), [404])
  if (known?.Config.Labels?.[labelKeys.inputs] === digest) return { name, id: known.Id, ...contents }

  progress(`image ${name}: building, once for each version of schism`)
  const labels = { [labelKeys.inputs]: digest, [labelKeys.folder]: root, [labelKeys.host]: hostname() }
  return withTempFolder(async (folder) => {
    const downloaded = new FileSet()
    if (bindingFolder !== undefined) {
      await downloadFromNpm({ name: binding, digest: readPins().npm[binding] }, folder, signal)
      downloaded.addTree(join(folder, readdirSync(folder)[0]!))
    }
    const context = packEntries(listContext(Dockerfile, [...parts, [downloaded, () => 'binding.tgz']]))
    return { ...(await buildImage(engine, context, { name, labels, args: {}, progress, signal })), ...contents }
  })
}

const digestContext = (recipe: string, parts: readonly ContextPart[]): string => {
  const hash = createHash('sha256').update(recipe)
  for (const [{ files }] of parts)
    for (const [path, found] of files) if (found.isFile()) hash.update(`${path} ${found.size} ${found.mtimeMs}\n`)
  return hash.digest('hex')
}
