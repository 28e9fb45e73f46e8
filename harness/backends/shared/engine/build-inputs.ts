/**
 * Identifies a build by the contents of its files and its settings. An image that has this digest is not built again,
 * also on another engine into which it was loaded. Without a digest, the builder's cache decides.
 */
import { createHash } from 'node:crypto'
import type { ImageBuild } from '../../../plugin/container.ts'
import { findClient, runClient } from './client.ts'
import { callEngine, type Engine } from './engine.ts'
import { findImageCache } from './image-cache.ts'
import { listSources, shortenName } from './sources.ts'

export interface BuildInputs extends Pick<ImageBuild, 'args' | 'target' | 'hosts' | 'platform'> {
  readonly dockerfile: string
  readonly ignore: string
  /** The digest of the context; undefined if it is unknown. */
  readonly files: string | undefined
  /** The further contexts: an image, or the digest of a folder. */
  readonly contexts: Readonly<Record<string, { readonly image: string } | { readonly files: string | undefined }>>
}

export const digestInputs = async (
  engine: Engine,
  inputs: BuildInputs,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const sources = listSources(inputs.dockerfile, inputs.args)
  if (sources === undefined || inputs.files === undefined) return undefined
  const { contexts, ...rest } = inputs
  const named = Object.keys(contexts).map(shortenName)
  const parts = await Promise.all(
    [...new Set([...sources.filter((name) => !named.includes(shortenName(name))), ...Object.keys(contexts)])].map(
      async (name) => {
        const source = Object.hasOwn(contexts, name) ? contexts[name]! : { image: name }
        return [name, 'image' in source ? await identifyImage(engine, source.image, signal) : source.files]
      },
    ),
  )
  if (parts.some(([, identity]) => identity === undefined)) return undefined
  return createHash('sha256')
    .update(JSON.stringify([rest, parts]))
    .digest('hex')
}

/** As the builder does, prefers the engine's image, and otherwise asks the registry what the name means today. */
const identifyImage = async (engine: Engine, name: string, signal: AbortSignal): Promise<string | undefined> => {
  // The key of a cached image must depend on something that only those who may pull a private base image know.
  if (name.includes('@sha256:') && findImageCache() === undefined) return name
  const local = await callEngine(`inspect image ${name}`, () => engine.getImage(name).inspect(), [400, 404])
  if (local !== undefined) return JSON.stringify([local.Architecture, local.RootFS, local.Config])
  if ((await findClient(engine)).builder !== 'buildx') return undefined
  const { failed, output } = await runClient(engine, {
    argv: ['buildx', 'imagetools', 'inspect', '--raw', name],
    signal,
  })
  return failed ? undefined : output
}
