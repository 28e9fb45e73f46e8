/** A real Redis and real workers, for tests and benchmarks of queues. */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { execa } from 'execa'
import { pathInPackage } from '../base/version.ts'
import { findFreePort } from '../executor/queue/redis.ts'

const SCHISM = join(process.cwd(), pathInPackage('bin/schism.mjs'))

/** The environment that a command needs to talk to the workers of `startQueue`. */
export const queueEnv = { SCHISM_QUEUE_SECRET: 'shared by the tests of the queue' }

export interface SpawnOptions {
  readonly cwd: string
  readonly env?: Readonly<Record<string, string>>
  /** Another copy of `bin/schism.mjs`. */
  readonly bin?: string
}

/** Starts a command of schism in a process of its own. */
export const startSchism = (args: readonly string[], { cwd, env, bin = SCHISM }: SpawnOptions) => {
  const child = execa('node', [bin, ...args], {
    cwd,
    env: { NO_COLOR: '1', ...queueEnv, ...env },
    reject: false,
  })
  let printed = ''
  for (const output of [child.stdout, child.stderr])
    output.on('data', (chunk) => {
      printed += chunk
    })
  /** Waits until the output matches `pattern`. @throws Error if the process exits first */
  const awaitText = async (pattern: RegExp): Promise<void> => {
    while (!pattern.test(printed)) {
      if (child.nodeChildProcess.exitCode !== null) throw new Error(`ended without ${pattern}:\n${printed}`)
      await delay(50)
    }
  }
  return { child, awaitText, printed: () => printed }
}

export type SchismProcess = ReturnType<typeof startSchism>

/** Starts a Redis that keeps nothing on disk, so that a restart loses all its jobs. */
export const startQueue = async () => {
  const port = await findFreePort()
  const address = `redis://127.0.0.1:${port}`
  const start = () =>
    execa('redis-server', ['--port', `${port}`, '--bind', '127.0.0.1', '--save', ''], {
      reject: false,
    })
  const ask = async (...words: readonly string[]) =>
    (await execa('redis-cli', ['-p', `${port}`, ...words], { reject: false })).stdout
  let server = start()
  while ((await ask('ping')) !== 'PONG') await delay(20)
  const workers: SchismProcess[] = []
  const kill = async (): Promise<void> => {
    server.kill('SIGKILL')
    await server
  }
  const stopWorkers = (): Promise<unknown> =>
    Promise.all(
      workers.splice(0).map(({ child }) => {
        child.kill()
        return child
      }),
    )
  return {
    address,
    ask,
    stopWorkers,
    startWorker: async (name: string, place: SpawnOptions, ...args: readonly string[]) => {
      const worker = startSchism(['worker', '--queue', address, '--name', name, ...args], place)
      workers.push(worker)
      await worker.awaitText(/waits at/)
      return worker
    },
    /** Freezes a worker, and keeps its heartbeat from expiring. @returns a function that resumes the worker */
    pauseWorker: async ({ child, printed }: SchismProcess) => {
      const name = printed().match(/worker (\S+), /)![1]
      const findHeartbeat = async (): Promise<string> => {
        for (; ; await delay(50))
          for (const key of (await ask('keys', 'schism:workers:*')).split('\n'))
            if ((await ask('get', key)).includes(`"name":"${name}"`)) return key
      }
      const key = await findHeartbeat()
      child.kill('SIGSTOP')
      await ask('persist', key)
      return () => void child.kill('SIGCONT')
    },
    restart: async (): Promise<void> => {
      await kill()
      await delay(1000)
      server = start()
    },
    stop: () => stopWorkers().then(kill),
  }
}

export type TestQueue = Awaited<ReturnType<typeof startQueue>>
