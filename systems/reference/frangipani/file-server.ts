/**
 * A file server. It keeps nothing on its own disk and never talks to other file servers: cache.ts has the rules that
 * make this safe.
 */
import type { Body, Json, Message, Program, World } from '../../../harness/index.ts'
import { AtMostOnce } from '../shared/connection.ts'
import { ServiceClient } from '../shared/replicated-service.ts'
import { refuse } from '../shared/replies.ts'
import { startTask, type Task, Tasks } from '../shared/tasks.ts'
import { removeMatching, uniqueName } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import { Cache, LeaseExpired, RENEW_MS } from './cache.ts'
import { LEASE_MS } from './shared-state.ts'

/** A directory block: path → inode. */
type Entries = Readonly<Record<string, number>> | null

/** The directories of each volume. */
const DIRECTORIES = ['a', 'b']
/** A request is refused after waiting this long in the queue, ms. */
const QUEUE_TIMEOUT_MS = 1500

export class FileServer implements Program {
  private readonly tasks: Tasks
  private readonly requests: AtMostOnce
  private readonly queue: Message[] = []
  private cache: Cache

  constructor(
    private readonly world: World,
    petal: readonly string[],
    bug: Bug | 'none',
    logRecords: number,
  ) {
    this.tasks = new Tasks(world)
    this.requests = new AtMostOnce(world, uniqueName(world))
    const service = new ServiceClient(this.tasks, petal)
    const mount = () => new Cache(world, this.tasks, service, bug, logRecords)
    this.cache = mount()
    startTask(this.serve(mount))
  }

  receive(message: Message): void {
    const { tasks, world, queue, cache } = this
    if (tasks.receive(message)) return
    if (message.body.type === 'status') {
      tasks.answer(message, { isReady: world.steady() - cache.renewedAt < LEASE_MS })
      return
    }
    if (message.body.type === 'Wake') cache.hasWakeUp = true
    else if (this.requests.admits(message)) {
      queue.push(message)
      world.after(QUEUE_TIMEOUT_MS, () => {
        for (const late of removeMatching(queue, (one) => one === message))
          refuse(world, late, 'temporarily-unavailable', 'the server is busy')
      })
    }
    tasks.wake()
  }

  /** After an expired lease, the server discards its cache and mounts the file system again (section 6). */
  private *serve(mount: () => Cache): Task {
    for (;;) {
      let request: Message | undefined
      try {
        yield* this.cache.maintainLease()
        request = this.queue.shift()
        if (request === undefined) yield* this.tasks.idle(RENEW_MS)
        else this.tasks.answer(request, { value: yield* this.execute(request.body) })
      } catch (error) {
        if (!(error instanceof LeaseExpired)) throw error
        if (request) this.tasks.answer(request, undefined)
        this.cache = mount()
      }
    }
  }

  /**
   * Lists the files of a volume. An entry whose inode is missing gets the number -1. Inodes never change, so a second
   * transaction can read them.
   */
  private *list(volume: string): Task<Json> {
    const directories = yield* this.cache.transact(DIRECTORIES.map((name) => `${volume}/${name}`))
    const entries = Object.values(directories).flatMap((block) => Object.entries((block as Entries) ?? {}))
    const inodes = yield* this.cache.transact(entries.map(([, number]) => `${volume}/inode/${number}`))
    return Object.fromEntries(
      entries.map(([path, number]) => [path, inodes[`${volume}/inode/${number}`] ? number : -1]),
    )
  }

  private *execute({ type, key: volume, value }: Body): Task<Json> {
    const { cache } = this
    const file = `${volume}/file`
    if (type === 'read') return (yield* cache.transact([file]))[file]!
    if (type === 'write') yield* cache.transact([file], () => ({ [file]: value as Json }))
    const directoryOf = (path: string): string => `${volume}/${path.split('/')[0]}`
    if (type === 'list') return yield* this.list(String(volume))
    if (type === 'create') {
      const [path, number] = value as [string, number]
      const [directory, inode] = [directoryOf(path), `${volume}/inode/${number}`]
      yield* cache.transact([directory, inode], (data) => ({
        [directory]: { ...(data[directory] as Entries), [path]: number },
        [inode]: { size: 0 },
      }))
    }
    if (type === 'rename') {
      const [from, to] = value as [string, string]
      const [source, target] = [directoryOf(from), directoryOf(to)]
      const before = yield* cache.transact([source, target], (data) => {
        const { [from]: number, ...rest } = (data[source] as Entries) ?? {}
        if (number === undefined) return {}
        return {
          [source]: rest,
          [target]: { ...(source === target ? rest : (data[target] as Entries)), [to]: number },
        }
      })
      if ((before[source] as Entries)?.[from] === undefined) return false
    }
    return value as Json
  }
}
