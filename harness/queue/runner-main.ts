/**
 * A child process of `schism worker` that plays one run at a time. If the worker dies, this process heals the faults of its run,
 * removes its containers and ends.
 */
import { once } from 'node:events'
import { StoreError } from '../../results/store.ts'
import { withTempFolder } from '../cluster/docker/temp-folder.ts'
import { EnvironmentError, messageOf, UsageError } from '../errors.ts'
import { collectFiles } from './outcomes.ts'
import type { JobData, Outcome, Task } from './protocol.ts'

/** A job, or the request to interrupt the current one and take no more. */
export type RunnerMessage = JobData | 'interrupt'

interface Player {
  play(task: Task): Promise<unknown>
  close(): Promise<unknown>
}

const interrupt = new AbortController()
const { signal } = interrupt

/** A process gets tasks of one kind, and runs of one system. Each kind loads only its own code, to start sooner. */
const createPlayer = async (first: Task, store: string): Promise<Player> => {
  if (first.kind === 'case') {
    const pool = new (await import('../ci/case-pool.ts')).CasePool(signal, 1)
    return {
      play: ({ job }: typeof first) => pool.play({ ...job, store }),
      close: () => pool.end(),
    }
  }
  if (first.kind === 'trial') {
    const players = new (await import('../hunt/players.ts')).Players(1, signal)
    return {
      play: (task: typeof first) => players.playTrial(task),
      close: () => players.close(),
    }
  }
  const { openRunPlayer } = await import('./run-player.ts')
  return openRunPlayer(first, store, signal)
}

const describeError = (error: unknown): Outcome => {
  const isEnvironment = error instanceof EnvironmentError || error instanceof StoreError
  const kind = error instanceof UsageError ? 'usage' : isEnvironment ? 'environment' : 'bug'
  return { kind, message: messageOf(error) }
}

// Nothing is awaited before this listener exists: the first job is already on its way.
const jobs: JobData[] = []
let wake = (): void => {}
process.on('message', (message: RunnerMessage) => {
  if (message === 'interrupt') interrupt.abort(new Error('interrupted'))
  else jobs.push(message)
  wake()
})
for (const event of ['disconnect', 'SIGTERM'])
  void once(process, event).then(() => {
    interrupt.abort(new Error('interrupted'))
    wake()
  })
// The worker's terminal may be gone.
process.stderr.on('error', () => {})

await withTempFolder(async (store) => {
  let player: Player | undefined
  while (!signal.aborted) {
    const job = jobs.shift()
    if (job === undefined) {
      await new Promise<void>((resolve) => {
        wake = resolve
      })
      continue
    }
    const play = async (): Promise<Outcome> => {
      player ??= await createPlayer(job.task, store)
      return collectFiles(await player.play(job.task), store, job.store)
    }
    const outcome = await play().catch(describeError)
    await new Promise((sent) => process.send!(outcome, sent))
  }
  await player?.close()
})
// Open handles, such as a driver's socket, must not keep the process alive.
process.kill(-process.pid, 'SIGKILL')
