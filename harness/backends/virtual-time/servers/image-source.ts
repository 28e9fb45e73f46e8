/** Gets the images of servers from the engine. A job container has no engine, so its controller does this for it. */
import { fieldsOf } from '../../../../checkers/core/js-values.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import type { ImageSource } from '../../../plugin/container.ts'
import type { PreparedImage } from '../../shared/engine/build.ts'
import { callEngine, openEngine } from '../../shared/engine/engine.ts'
import { type BuildRequest, prepareImage } from '../../shared/engine/images.ts'
import { withScratchContainer } from '../../shared/engine/scratch-container.ts'
import type { EngineConfig } from '../../shared/lifecycle.ts'

export interface ImageRequest {
  /** The name of the system, for the names of its images. */
  readonly label: string
  readonly source: ImageSource
  /** The supervisor's processor, by Docker's name for it. */
  readonly processor: string
}

export interface InspectedImage extends PreparedImage {
  /** Identifies the image's files. */
  readonly layers: readonly string[] | string
  readonly settings: EngineConfig & {
    readonly Env?: readonly string[]
    readonly Entrypoint?: readonly string[]
    readonly Cmd?: readonly string[]
    readonly User?: string
    readonly WorkingDir?: string
    readonly Volumes?: object
  }
}

/**
 * Builds or pulls an image, and reads the settings that affect its containers. Empty ones are dropped, because engines
 * write them differently.
 * @throws EnvironmentError, also if the image is for another processor
 */
export const prepareInEngine = async (
  { label, source, processor }: ImageRequest,
  building: BuildRequest,
): Promise<InspectedImage> => {
  const engine = openEngine()
  const { name, id } = await prepareImage(engine, label, source, building)
  const { Config, RootFS, Architecture } = await callEngine(`inspect ${name}`, () => engine.getImage(id).inspect())
  if (Architecture && Architecture !== processor)
    throw new EnvironmentError(
      `virtual time cannot run image ${name}, which is for ${Architecture}, on ${processor}`,
      'unsupported',
    )
  const names = ['Env', 'Entrypoint', 'Cmd', 'User', 'WorkingDir', 'Volumes', 'Healthcheck', 'Shell', 'StopSignal']
  const settings = Object.fromEntries(names.map((one) => [one, fieldsOf(Config)[one] || undefined]))
  return { name, id, layers: RootFS?.Layers ?? id, settings }
}

/** Passes an image's files to `use`, as a tar archive. Nothing of the image runs. @throws EnvironmentError */
export const readFromEngine = (
  { id, name }: PreparedImage,
  use: (tar: NodeJS.ReadableStream) => Promise<void>,
): Promise<void> =>
  withScratchContainer(openEngine(), `copy the files of ${name}`, { Image: id, Cmd: ['true'] }, async (source) =>
    use(await source.export()),
  )
