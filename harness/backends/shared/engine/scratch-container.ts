/** A container that exists only while files are copied out of it, or while one command runs in it. */
import { randomUUID } from 'node:crypto'
import type Docker from 'dockerode'
import { callEngine, type Engine } from './engine.ts'
import { createRunLabels } from './labels.ts'

/**
 * Creates a container without a network, and removes it after `use`. Its labels let `schism clean` remove it after a
 * crash.
 * @param what the action, for error messages
 * @throws EnvironmentError
 */
export const withScratchContainer = async (
  engine: Engine,
  what: string,
  options: Docker.ContainerCreateOptions,
  use: (container: Docker.Container) => Promise<void>,
): Promise<void> => {
  const Labels = { ...createRunLabels(`scratch-${randomUUID()}`) }
  const container = await callEngine(what, () => engine.createContainer({ ...options, Labels, NetworkDisabled: true }))
  try {
    await callEngine(what, () => use(container))
  } finally {
    await callEngine(`remove container ${container.id}`, () => container.remove({ force: true, v: true }), [404, 409])
  }
}
