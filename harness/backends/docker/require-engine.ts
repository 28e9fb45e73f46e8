/** Checks that this machine can run containers, before anything starts. */
import { EnvironmentError } from '../../base/errors.ts'
import { describeEngine, openEngine } from '../shared/engine/engine.ts'
import { dockerCluster } from './docker.ts'

/** The reason why no cluster can run here; undefined if one can. */
export const whyNoCluster = async (): Promise<string | undefined> =>
  (await dockerCluster.support()).find(({ state }) => state === 'missing')?.says

/** @throws EnvironmentError with the fix, if no cluster can run here */
export const requireEngine = async (): Promise<void> => {
  const reason = await whyNoCluster()
  if (reason !== undefined) throw new EnvironmentError(reason)
}

/** A lighter check for work without faults, such as building images. Starts no container. @throws EnvironmentError with the fix */
export const requireAnsweringEngine = async (): Promise<void> => {
  await describeEngine(openEngine())
}
