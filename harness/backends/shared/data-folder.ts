/** Finds the folder on which disk faults and wipes act. */
import { posix } from 'node:path'
import type { NodeSpec } from '../../plugin/container.ts'

/**
 * Returns the node's own data folder, or else the first volume that its image declares. If another mount covers that
 * volume, the node has none: a fault would act on a folder that no process sees.
 */
export const chooseDataFolder = (
  { dataFolder, settings = {} }: NodeSpec,
  imageVolumes: object | undefined,
): string | undefined => {
  if (dataFolder !== undefined || settings.inheritsMounts) return dataFolder
  const [first] = Object.keys(imageVolumes ?? {})
  const { volumes = [], binds = [], memoryFolders = {} } = settings
  const targets = [...[...volumes, ...binds].map(({ to }) => to), ...Object.keys(memoryFolders)]
  const isFirst = (target: string) => posix.resolve('/', target) === posix.resolve('/', first ?? '')
  return targets.some(isFirst) ? undefined : first
}
