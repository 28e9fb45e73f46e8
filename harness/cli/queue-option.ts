/** The option `--queue` of the commands that can play their runs on workers. */
import type { Options } from 'yargs'
import type { Coordinator } from '../queue/coordinator.ts'
import type { QueueRequest } from '../queue/open-queue.ts'
import type { Arguments } from './command.ts'

export const queueOption: Options = {
  type: 'string',
  describe:
    'play the runs on the workers of this Redis, redis://HOST:PORT; without an address: $SCHISM_QUEUE, or a Redis and a worker that it starts here',
}

/** Undefined without `--queue`; empty if neither it nor `SCHISM_QUEUE` has an address. */
export const readQueueAddress = (args: Arguments): string | undefined =>
  args.text('queue') === '' ? (process.env.SCHISM_QUEUE ?? '') : args.text('queue')

/** Calls `use` with a coordinator if the command has `--queue`. BullMQ is loaded only then. */
export const withQueueOption = async <T>(
  args: Arguments,
  request: () => Omit<QueueRequest, 'address' | 'warn'>,
  use: (coordinator: Coordinator | undefined) => Promise<T>,
): Promise<T> => {
  const address = readQueueAddress(args)
  if (address === undefined) return use(undefined)
  const { withQueue } = await import('../queue/open-queue.ts')
  return withQueue({ ...request(), address, warn: (line) => console.error(`schism: ${line}`) }, use)
}
