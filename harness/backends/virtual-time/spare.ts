/** A second process of a node, which is parked before it first touches its data (`supervisor/faults/spares.c`). */
import { milliseconds, sleep } from '../../base/clock.ts'
import type { World } from './environment.ts'
import type { ProcessTree, TreeListener, TreeSpec } from './trees.ts'

/** Computing takes no virtual time, so this is enough to load a program. */
const LOADING_MS = 200

/** Returns a function that makes the spare the node's process. That returns undefined if it is used or has ended. */
export const parkSpare = async (
  { supervisor, clock }: World,
  spec: TreeSpec,
): Promise<(listener: TreeListener) => ProcessTree | undefined> => {
  let owner: TreeListener | undefined
  let hasEnded = false
  const tree = supervisor.startTree(
    { ...spec, isSpare: true },
    {
      onOutput: (fd, bytes) => owner?.onOutput(fd, bytes),
      onStuck: (reason) => owner?.onStuck(reason),
      onCrash: () => owner?.onCrash?.(),
      onExit: (...ending) => {
        hasEnded = true
        owner?.onExit(...ending)
      },
    },
  )
  await sleep(clock, milliseconds(LOADING_MS))
  tree.setPaused(true)
  return (listener) => {
    if (hasEnded || owner) return undefined
    owner = listener
    supervisor.send('use_spare', { tree: tree.id })
    return tree
  }
}
