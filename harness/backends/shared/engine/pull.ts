/** Pulls images with the engine's client. */
import { EnvironmentError } from '../../../base/errors.ts'
import type { ClusterRequest } from '../../cluster.ts'
import { runClient } from './client.ts'
import type { Engine } from './engine.ts'

/** @throws EnvironmentError with the client's reason */
export const pullImage = async (
  engine: Engine,
  { reference, platform }: { readonly reference: string; readonly platform?: string | undefined },
  { progress, signal }: Pick<ClusterRequest, 'progress' | 'signal'>,
): Promise<void> => {
  const { failed, output } = await runClient(engine, {
    argv: ['pull', ...(platform === undefined ? [] : [`--platform=${platform}`]), '--', reference],
    onWait: (line) => progress(`image ${reference}: ${line || 'waiting for its registry'}`, 'build'),
    signal,
  })
  if (!failed) return
  const why = output.trim().split('\n').at(-1)!
  throw new EnvironmentError(
    `cannot pull ${reference}: ${why.replace(/^Error( response from daemon)?: /, '')}`,
    'pull-failed',
  )
}
