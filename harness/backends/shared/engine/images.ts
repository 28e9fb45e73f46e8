/**
 * Provides the images of the system under test and of the agent. Packages are installed on a Debian base image,
 * references are pulled, and folders are built. If two processes build the same image concurrently, both do the work
 * and produce the same tag.
 */
import { messageOf } from '../../../base/errors.ts'
import { installNpmPackages, listPinnedPackages, NOT_PINNED, npmLockName } from '../../../base/npm.ts'
import type { Image, ImageBuild, ImageSource } from '../../../plugin/container.ts'
import type { Member } from '../../../plugin/members.ts'
import type { ClusterRequest } from '../../cluster.ts'
import { defaultRelease } from './apt-sources.ts'
import { ensureBaseImage, findImageId } from './base-image.ts'
import { type BuildOptions, buildImage, type PreparedImage } from './build.ts'
import { buildFromConda, renderCondaRecipe } from './conda.ts'
import { agentPackages, baseImage, computeImageTag, renderDockerfile } from './dockerfile.ts'
import { callEngine, type Engine } from './engine.ts'
import { buildFolder, IMAGE_CONTEXT } from './folder.ts'
import { restoreOrBuild } from './image-cache.ts'
import { labelKeys } from './labels.ts'
import { buildFromNpm, renderNpmDockerfile } from './npm.ts'
import { findCondaFiles, readPins } from './pins.ts'
import { checkEmulation, chooseImageSources, findArchitecture, hasPlatform, toCondaPlatform } from './processor.ts'
import { pullImage } from './pull.ts'
import { restoreImage, saveImage } from './saved-images.ts'

export interface RunImages {
  readonly agent: PreparedImage
  readonly of: (member: Member) => PreparedImage
  /** The image of a version that nodes can be upgraded to. Prepared only if a fault needs it. */
  readonly ofVersion: (version: string) => PreparedImage
  /** All images, for copying to other hosts. May be absent if there are no other hosts. */
  readonly all?: readonly PreparedImage[]
}

/** Builds or pulls the missing images. @param members all nodes and helpers of the run */
export const prepareImages = async (
  engine: Engine,
  request: ClusterRequest,
  members: readonly Member[],
): Promise<RunImages> => {
  const { systemName } = request
  const processor = await findArchitecture(engine)
  // Fail on an unavailable image before the first build, which may take minutes.
  const sources = chooseImageSources(request, members, processor)
  const known = new Map<string, Promise<PreparedImage>>()
  const prepare = (image: ImageSource): Promise<PreparedImage> => {
    const key = JSON.stringify(image)
    return known.getOrInsertComputed(key, () => prepareImage(engine, systemName, image, request))
  }
  // Build the agent first, so that the parallel builds below find the base image ready.
  const agent = await ensureDebianImage(engine, 'agent', { packages: agentPackages }, request)
  const images = await Promise.all(sources.ofMembers.map(prepare))
  await checkEmulation(engine, images, processor, request)
  const byName = new Map(members.map(({ name }, at) => [name, images[at]!]))
  const byVersion = new Map<string, PreparedImage>()
  for (const [step, source] of sources.ofSteps) byVersion.set(step, await prepare(source))
  return {
    agent,
    of: ({ name }) => byName.get(name)!,
    ofVersion: (version) => byVersion.get(version)!,
    all: [agent, ...images, ...byVersion.values()],
  }
}

/** Builds or pulls one image if it is missing. @param label a word for the name of a built image */
export const prepareImage = (
  engine: Engine,
  label: string,
  image: ImageSource,
  request: BuildRequest,
): Promise<PreparedImage> => {
  if ('reference' in image) return ensurePulled(engine, image, request)
  if ('packages' in image) return ensureDebianImage(engine, label, image, request)
  if ('modules' in image) return ensureWithModules(engine, label, image, request)
  if ('conda' in image || 'npm' in image) return ensureDownloaded(engine, label, image, request)
  return buildFromFolder(engine, label, image.build, request)
}

/** The agent's image if it is already built. */
export const findAgentImage = async (engine: Engine, baseId: string): Promise<string | undefined> =>
  findImageId(engine, computeImageTag('agent', renderDockerfile({ packages: agentPackages }), baseId))

const ensurePulled = async (
  engine: Engine,
  image: Extract<ImageSource, { readonly reference: unknown }>,
  request: BuildRequest,
): Promise<PreparedImage> => {
  const { reference, platform } = image
  const find = async (name: string): Promise<PreparedImage | undefined> => {
    const found = await callEngine(`inspect image ${name}`, () => engine.getImage(name).inspect(), [404])
    return found && hasPlatform(found.Architecture, platform) ? { name, id: found.Id } : undefined
  }
  // In the containerd store, a name stands for the images of all platforms, and the engine's own comes first.
  const dockerfile = `FROM ${reference}\n`
  const nameForPlatform = async (): Promise<string> =>
    computeImageTag('platform', `${dockerfile}${platform}`, (await findImageId(engine, reference)) ?? '')
  const known = (await find(reference)) ?? (platform && (await find(await nameForPlatform())))
  if (known) return known
  request.progress(`image ${reference}: pulling`, 'build')
  await pullImage(engine, image, request)
  return (
    (await find(reference)) ??
    buildImage(engine, { dockerfile }, { ...request, name: await nameForPlatform(), platform, args: {}, labels: {} })
  )
}

type DebianImage = Extract<Image, { readonly packages: unknown }>
export type BuildRequest = Pick<ClusterRequest, 'progress' | 'signal'>

export const ensureDebianImage = async (
  engine: Engine,
  label: string,
  image: DebianImage,
  request: BuildRequest,
): Promise<PreparedImage> => {
  const { release = defaultRelease } = image
  if (release === 'sid') return ensureSaved(engine, label, image, request)
  const baseId = await ensureBaseImage(engine, release, request.progress, request.signal)
  const name = computeImageTag(label, renderDockerfile(image), baseId)
  const known = await findImageId(engine, name)
  if (known !== undefined) return { name, id: known }
  return installPackages(engine, image, { name, labels: { [labelKeys.base]: baseId } }, request)
}

const installPackages = (
  engine: Engine,
  image: DebianImage,
  options: Pick<BuildOptions, 'name' | 'labels'>,
  { progress, signal }: BuildRequest,
): Promise<PreparedImage> =>
  restoreOrBuild(engine, { name: options.name, progress, signal }, () => {
    progress(`image ${options.name}: building with ${image.packages.join(', ')}`, 'build')
    return buildImage(engine, { dockerfile: renderDockerfile(image) }, { ...options, args: {}, progress, signal })
  })

/**
 * Builds an image of Debian sid and saves it to a file, because sid's packages soon vanish from the mirror. The tag
 * does not depend on the base image, which changes often.
 */
const ensureSaved = async (
  engine: Engine,
  label: string,
  image: DebianImage,
  request: BuildRequest,
): Promise<PreparedImage> => {
  const { progress, signal } = request
  // The tag depends on the architecture, because all engines share one folder of saved images.
  const processor = await findArchitecture(engine)
  const name = computeImageTag(label, renderDockerfile(image), processor === 'amd64' ? 'saved' : processor)
  if ((await findImageId(engine, name)) === undefined) await restoreImage(engine, name)
  const known = await findImageId(engine, name)
  if (known !== undefined) return { name, id: known }
  await ensureBaseImage(engine, 'sid', progress, signal)
  const built = await installPackages(engine, image, { name, labels: {} }, request)
  await saveImage(engine, name).then(
    (file) => progress(`image ${name}: saved to ${file}`, 'build'),
    (error) => progress(`image ${name}: could not be saved: ${messageOf(error)}`, 'build'),
  )
  return built
}

/** Builds an image from packages that this machine downloads. */
const ensureDownloaded = async (
  engine: Engine,
  label: string,
  image: Extract<Image, { readonly conda: unknown } | { readonly npm: unknown }>,
  request: BuildRequest,
): Promise<PreparedImage> => {
  const { progress, signal } = request
  const baseId = await ensureBaseImage(engine, defaultRelease, progress, signal)
  const from =
    'debian' in image ? (await ensureDebianImage(engine, label, { packages: image.debian }, request)).name : baseImage
  const download =
    'npm' in image ? describeNpm(from, image.npm) : describeConda(from, image.conda, await findArchitecture(engine))
  const name = computeImageTag(label, download.recipe, baseId)
  const known = await findImageId(engine, name)
  if (known !== undefined) return { name, id: known }
  return restoreOrBuild(engine, { name, progress, signal }, () => {
    progress(`image ${name}: building with ${download.source}${download.isPinned ? '' : ` ${NOT_PINNED}`}`, 'build')
    return download.build(engine, { name, labels: { [labelKeys.base]: baseId }, progress, signal })
  })
}

/** Adds npm packages to an image from conda-forge. All systems share that image, because it is the larger part. */
const ensureWithModules = async (
  engine: Engine,
  label: string,
  { modules = { versions: {} }, ...image }: Extract<Image, { readonly conda: unknown }>,
  request: BuildRequest,
): Promise<PreparedImage> => {
  const { progress, signal } = request
  const base = await ensureDownloaded(engine, 'node', image, request)
  const Dockerfile = `FROM ${base.name}\n# ${npmLockName(modules)}\nCOPY node_modules /opt/node_modules\n`
  const name = computeImageTag(label, Dockerfile, base.id)
  const known = await findImageId(engine, name)
  if (known !== undefined) return { name, id: known }
  return restoreOrBuild(engine, { name, progress, signal }, async () => {
    const folder = await installNpmPackages(modules, request)
    progress(`image ${name}: building with ${listPinnedPackages(modules).join(', ')}`, 'build')
    return buildImage(engine, { folder, dockerfile: Dockerfile }, { name, labels: {}, args: {}, progress, signal })
  })
}

interface Download {
  readonly source: string
  readonly isPinned: boolean
  /** The text that is hashed for the image's tag. It includes the pinned digests, so a new pin causes a rebuild. */
  readonly recipe: string
  build(engine: Engine, options: Omit<BuildOptions, 'args'>): Promise<PreparedImage>
}

const describeNpm = (base: string, name: string): Download => {
  const npm = { name, digest: readPins().npm[name] }
  const dockerfile = renderNpmDockerfile(base, npm)
  return {
    source: `${name} from npm`,
    isPinned: npm.digest !== undefined,
    recipe: dockerfile,
    build: (engine, options) => buildFromNpm(engine, npm, dockerfile, options),
  }
}

const describeConda = (base: string, packages: readonly string[], processor: string): Download => {
  const conda = { packages, files: findCondaFiles(packages, toCondaPlatform(processor)) }
  return {
    source: `${packages.join(', ')} from conda-forge`,
    isPinned: conda.files !== undefined,
    recipe: renderCondaRecipe(base, conda),
    build: (engine, options) => buildFromConda(engine, conda, base, options),
  }
}

const buildFromFolder = async (
  engine: Engine,
  label: string,
  build: ImageBuild,
  request: BuildRequest,
): Promise<PreparedImage> => {
  const { folder, dockerfile, args, target, text, platform } = build
  const contexts: Record<string, string> = {}
  for (const [name, source] of Object.entries(build.contexts ?? {}))
    contexts[name] =
      typeof source === 'string' ? source : IMAGE_CONTEXT + (await prepareImage(engine, label, source, request)).name
  const variant = JSON.stringify([dockerfile, text, args, target, platform, contexts])
  const naming = { name: computeImageTag(`own-${label}`, variant, folder), progress: request.progress }
  return buildFolder(engine, { ...build, contexts }, { ...naming, signal: request.signal })
}
