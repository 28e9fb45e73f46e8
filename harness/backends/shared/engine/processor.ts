/**
 * Chooses images for the engine's CPU architecture, which may differ from the controller's. Architectures use Docker's
 * names, which are also Debian's: `amd64`, `arm64`.
 */
import { EnvironmentError } from '../../../base/errors.ts'
import type { Image, ImageSource } from '../../../plugin/container.ts'
import type { Member } from '../../../plugin/members.ts'
import type { System } from '../../../plugin/system.ts'
import type { ClusterRequest } from '../../cluster.ts'
import { chooseImage, listSystemVersions, parsePerNode, readVersions } from '../versions.ts'
import { callEngine, type Engine } from './engine.ts'

const OTHER_ENGINE = 'use an engine on x86-64'

export const findArchitecture = async (engine: Engine): Promise<string> =>
  (await callEngine('ask the engine for its processor', () => engine.version())).Arch

const OTHER_NAMES: Readonly<Record<string, string>> = { x86_64: 'amd64', 'x86-64': 'amd64', aarch64: 'arm64' }

/** Whether an image for this processor fits a platform such as `linux/arm64/v8`, if one is given. */
export const hasPlatform = (processor: string, platform = ''): boolean => {
  const [wanted] = platform
    .toLowerCase()
    .replace(/^linux\/?/, '')
    .split('/')
  return !wanted || (OTHER_NAMES[wanted] ?? wanted) === processor
}

export const toCondaPlatform = (processor: string): string =>
  `linux-${{ amd64: '64', arm64: 'aarch64' }[processor] ?? processor}`

/** The source of an image for an architecture; undefined if the image is not available for it. */
export const findImageSource = (image: Image, processor: string): ImageSource | undefined => {
  const { arm64, ...usual } = image
  if (processor !== 'arm64' || arm64 === undefined) return usual
  return arm64 === 'none' ? undefined : arm64
}

export const listMissingVersions = (system: System, processor: string): readonly string[] =>
  listSystemVersions(system).filter(
    (version) => findImageSource(system.versions?.[version] ?? system.image, processor) === undefined,
  )

/**
 * Chooses the sources of a run's images: one per member, and one per version that a fault may switch a node to.
 * @throws EnvironmentError if an image is not available for the architecture
 */
export const chooseImageSources = (
  request: Pick<ClusterRequest, 'system' | 'systemName' | 'version' | 'image' | 'needs'>,
  members: readonly Member[],
  processor: string,
) => {
  const { system, systemName, image, needs = {} } = request
  const versionOf = readVersions(system, members, request.version)
  const referenceOf = image === undefined ? () => undefined : parsePerNode(image, members)
  const refuse = (what: string, advice: string): never => {
    throw new EnvironmentError(`${what} has no image for ${processor}, the engine's processor; ${advice}`)
  }
  const ofMembers = members.map((member) => {
    const version = versionOf(member.name)
    const source = findImageSource(chooseImage(system, member, version, referenceOf(member.name)), processor)
    if (source !== undefined) return source
    if (system.imageOf?.(member) !== undefined) return refuse(`node ${member.name}`, OTHER_ENGINE)
    const missing = listMissingVersions(system, processor)
    const others = listSystemVersions(system).filter((one) => !missing.includes(one))
    const advice = others.length === 0 ? OTHER_ENGINE : `versions with one: ${others.join(', ')}`
    return refuse(`${systemName} ${version}`, advice)
  })
  const [fault] = Object.entries(needs).find(([, some]) => some.includes('versions')) ?? []
  const steps = fault === undefined ? [] : (system.upgrades?.steps ?? [])
  const ofSteps = steps.map((step) => {
    const source = findImageSource(system.versions?.[step] ?? system.image, processor)
    const what = `fault ${fault} is not available here (versions): ${systemName} ${step}`
    return [step, source ?? refuse(what, OTHER_ENGINE)] as const
  })
  return { ofMembers, ofSteps }
}

/**
 * Warns about images of another architecture, which Docker Desktop runs in Rosetta or QEMU. Emulated programs do not
 * call the kernel's vDSO directly, so a clock fault might have no effect.
 * @throws EnvironmentError if an image is emulated and the run has a clock fault
 */
export const checkEmulation = async (
  engine: Engine,
  images: readonly { readonly name: string }[],
  processor: string,
  { needs = {}, progress }: Pick<ClusterRequest, 'needs' | 'progress'>,
): Promise<void> => {
  const fault = Object.keys(needs).find((name) => needs[name]!.includes('clock'))
  for (const name of new Set(images.map((image) => image.name))) {
    const own = await findImageProcessor(engine, name)
    if (own === undefined || own === processor) continue
    const reason = `image ${name} is for ${own}, and needs an emulator on the engine's ${processor}`
    if (fault !== undefined)
      throw new EnvironmentError(
        `fault ${fault} is not available here (clock): ${reason}; use an image for ${processor}`,
      )
    progress(`warning: ${reason}`)
  }
}

/** @throws EnvironmentError if a base image is for another processor */
export const requireNativeImage = async (engine: Engine, name: string): Promise<void> => {
  const processor = await findArchitecture(engine)
  const own = await findImageProcessor(engine, name)
  if (own !== undefined && own !== processor)
    throw new EnvironmentError(
      `image ${name} is for ${own}, expected the engine's ${processor}; remove it, and schism makes it again`,
    )
}

/** Returns an image's CPU architecture, or undefined if the engine does not report it. */
const findImageProcessor = async (engine: Engine, image: string): Promise<string | undefined> =>
  (await callEngine(`inspect image ${image}`, () => engine.getImage(image).inspect())).Architecture || undefined
