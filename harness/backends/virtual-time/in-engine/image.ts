/**
 * Builds the image of a job container. It has the very files of schism and its dependencies that this process runs, so
 * both sides agree on every message, and clients send the same bytes as they would here.
 */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { basename, dirname, join, posix } from 'node:path'
import { isInside, relativePath } from '../../../../results/platform.ts'
import { isNodePortable } from '../../../base/platform.ts'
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
import { FileSet, findPackageFolder, listAncestors } from './files.ts'
import { containerPaths } from './protocol.ts'

/** A static busybox can run in the container of any image. */
export const BUILD_TOOLS = { packages: ['busybox-static', 'gcc', 'libc6-dev'] }
const PACKAGE_PARTS = ['package.json', 'dist', 'corpus/known-bugs']
const PACKAGES_FOLDER = '/opt/schism'
/** No process reads these. */
const UNUSED_FILES = /\.(d\.[cm]?ts|map|md|tsbuildinfo)$/

const toNodeArchitecture = (processor: string): string => (processor === 'amd64' ? 'x64' : processor)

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
  readonly digest: string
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
  const hash = createHash('sha256')
  for (const [path, { size, mtimeMs }] of set.files) hash.update(`${path} ${size} ${mtimeMs}\n`)
  const toImagePath = (path: string) => posix.join(PACKAGES_FOLDER, relativePath(common, path))
  return { set, root, digest: hash.digest('hex'), toImagePath }
}

let installation: Installation | undefined

export interface JobImage extends PreparedImage {
  /** The path of the relay's module in the image. */
  readonly relay: string
}

/**
 * Builds the image if schism has changed since its last use.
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
  const { processor } = await describeEngine(engine)
  // Clients on virtual time run in this Node, and another version or even another path would give other histories.
  const hasOwnNode = isNodePortable() && process.arch === toNodeArchitecture(processor)
  const files = await ensureFilesImage(engine, installation, hasOwnNode, request)
  const debian = ['libstdc++6', 'libatomic1', ...packages]
  const source = hasOwnNode ? { packages: debian } : { conda: [CONDA_NODE], debian }
  const { cache, transfer } = containerPaths
  const base = await prepareImage(engine, 'runtimes', source, request)
  const Dockerfile = [
    `FROM ${base.name}`,
    `COPY --from=${files.name} /image /`,
    ...(hasOwnNode ? [`ENV PATH="${dirname(process.execPath)}:$PATH"`] : []),
    // The user's project may be in /root, and each user of the container needs the other two folders.
    `RUN chmod 755 /root && mkdir -p ${cache}/schism/servers && chmod -R 777 ${cache} ${transfer}`,
  ].join('\n')
  const recipe = { variant: debian.join(), inputs: [Dockerfile, base.id, files.id] }
  const image = await ensureLatest(engine, 'virtual-time', recipe, request, (build) =>
    build([{ header: { name: 'Dockerfile' }, text: Dockerfile }]),
  )
  const relay = toImagePath(join(root, 'dist/packed/harness/backends/virtual-time/in-engine/relay.js'))
  return { ...image, relay }
}

/**
 * Builds an image whose folder `/image` has schism, the supervisor and possibly Node. All job images copy it inside the
 * engine.
 */
const ensureFilesImage = async (
  engine: Engine,
  { set, root, digest, toImagePath }: Installation,
  hasOwnNode: boolean,
  request: BuildRequest,
): Promise<PreparedImage> => {
  const tools = await ensureDebianImage(engine, 'compiler', BUILD_TOOLS, request)
  const binding = nameBundlerBinding((await describeEngine(engine)).processor)
  const bindingName = binding.slice(0, binding.lastIndexOf('@'))
  const bundler = realpathSync.native(findPackageFolder('rolldown', root)!)
  const lacksBinding = findPackageFolder(bindingName, bundler) === undefined
  const bindingFolder = `/image${toImagePath(join(bundler, 'node_modules', bindingName))}`
  const [supervisor, transfer] = [containerPaths.supervisor, containerPaths.transfer].map((path) => `/image${path}`)
  // The supervisor comes first, so that the engine's cache keeps it when only other files change.
  const Dockerfile = [
    `FROM ${tools.name}`,
    'COPY supervisor /sources',
    `RUN mkdir -p ${supervisor} ${transfer} && sh /sources/build.sh ${supervisor} && cp /bin/busybox ${transfer}`,
    'COPY image /image',
    ...(lacksBinding
      ? ['ADD binding.tgz /', `RUN mkdir -p "${posix.dirname(bindingFolder)}" && mv /package "${bindingFolder}"`]
      : []),
  ].join('\n')
  const sources = new FileSet()
  const sourceFolder = join(root, 'dist/harness/backends/virtual-time/supervisor')
  sources.addTree(sourceFolder)
  const listContext = async function* (folder: string): AsyncGenerator<ArchiveEntry> {
    const toEntry = (name: string, path: string) => ({
      header: { name, size: statSync(path).size, mode: 0o755 },
      path,
    })
    yield { header: { name: 'Dockerfile' }, text: Dockerfile }
    yield* sources.listEntries((path) => `supervisor/${relativePath(sourceFolder, path)}`)
    // The container's user must be able to read the files, whatever umask has installed them.
    for await (const entry of set.listEntries((path) => `image${toImagePath(path)}`))
      yield { ...entry, header: { ...entry.header, mode: 0o755 } }
    if (hasOwnNode) yield toEntry(`image${process.execPath}`, process.execPath)
    if (lacksBinding) yield toEntry('binding.tgz', join(folder, readdirSync(folder)[0]!))
  }
  const inputs = [Dockerfile, tools.id, digest, hasOwnNode && [process.version, process.execPath]]
  return ensureLatest(engine, 'virtual-time-files', { variant: '', inputs }, request, (build) =>
    withTempFolder(async (folder) => {
      const npm = { name: binding, digest: readPins().npm[binding] }
      if (lacksBinding) await downloadFromNpm(npm, folder, request.signal)
      return build(listContext(folder))
    }),
  )
}

type Build = (context: Parameters<typeof packEntries>[0]) => Promise<PreparedImage>

/**
 * Builds an image unless it exists with these inputs. Each installation of schism has one name for each variant. So a
 * new build takes the name from the old one, which `schism clean` then removes.
 */
const ensureLatest = async (
  engine: Engine,
  label: string,
  { variant, inputs }: { readonly variant: string; readonly inputs: readonly unknown[] },
  { progress, signal }: BuildRequest,
  make: (build: Build) => Promise<PreparedImage>,
): Promise<PreparedImage> => {
  const { root } = installation!
  const name = computeImageTag(label, variant, root)
  const digest = createHash('sha256').update(JSON.stringify(inputs)).digest('hex')
  const inspect = () => engine.getImage(name).inspect()
  const known = await callEngine(`inspect image ${name}`, inspect, [404])
  if (known?.Config.Labels?.[labelKeys.inputs] === digest) return { name, id: known.Id }
  progress(`image ${name}: building, once for each version of schism`)
  const labels = {
    [labelKeys.inputs]: digest,
    [labelKeys.folder]: root,
    [labelKeys.host]: hostname(),
  }
  return make((context) => buildImage(engine, packEntries(context), { name, labels, args: {}, progress, signal }))
}
