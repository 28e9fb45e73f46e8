/**
 * A read replica (SIGMOD 2017, section 4.2.4). The writer streams its log, and the replica applies the records for
 * pages in its buffer cache. It drops the other records, because it can fetch those pages from the shared storage. A
 * statement sees all pages as of one read point, the volume-durable LSN (VDL) of the stream. Before each read the
 * replica asks the writer for its VDL, so that the read sees every acknowledged write (Aurora's GLOBAL read
 * consistency).
 */
import type { Message, World } from '../../../harness/index.ts'
import type { QuorumCalls } from '../shared/quorum-calls.ts'
import { redirect, replyResult, replyUnknown } from '../shared/replies.ts'
import type { Request } from '../shared/store.ts'
import { removeMatching } from '../shared/world.ts'
import { BufferCache } from './buffer-cache.ts'
import { executeStatement, listPages, type Statement } from './statements.ts'
import type { LogRecord } from './volume.ts'

/** How long a read waits for the writer's VDL, ms. */
const TIMEOUT_MS = 500

export interface ReplicaOptions {
  readonly storage: readonly string[]
  /** Whether pages are fetched as of the read point; AU4 fetches the latest ones. */
  readonly usesReadPoint: boolean
}

/** A message from the writer to the read replicas, with the log records that have just become durable. */
export interface RedoStream {
  readonly epoch: number
  /** `after` is the VDL before these records, and `vdl` is the VDL that includes them. */
  readonly after: number
  readonly vdl: number
  readonly records: readonly LogRecord[]
}

export class Replica {
  writer: string | undefined
  epoch = 0
  readonly cache: BufferCache
  /** The latest volume-durable LSN received from the writer. Reads see the pages as of this LSN. */
  private vdl = 0
  private readonly waiting: { readonly vdl: number; readonly read: () => void }[] = []

  constructor(
    private readonly world: World,
    private readonly calls: QuorumCalls,
    private readonly options: ReplicaOptions,
  ) {
    this.cache = new BufferCache(world, options.storage)
  }

  /** @returns whether the stream comes from the latest writer that this replica knows */
  receiveStream({ src, body }: Message): boolean {
    const { epoch, after, vdl, records } = body as unknown as RedoStream
    if (epoch < this.epoch) return false
    this.epoch = epoch
    this.writer = src
    if (vdl <= this.vdl) return true
    this.world.assert.sometimes(after !== this.vdl, 'a read replica misses records')
    // After a gap in the stream, cached pages may be out of date.
    if (after !== this.vdl) this.cache.clear()
    else for (const record of records) this.cache.apply(record)
    this.vdl = vdl
    for (const { read } of removeMatching(this.waiting, (one) => one.vdl <= vdl)) read()
    return true
  }

  serve(message: Message): void {
    const { writer, world } = this
    if (writer === undefined) {
      redirect(world, message, null)
      return
    }
    this.calls.start({
      targets: [writer],
      body: () => ({ type: 'vdl' }),
      quorum: 1,
      timeoutMs: TIMEOUT_MS,
      done: (replies) => {
        const vdl = replies.get(writer)!.vdl as number
        const read = (): void => this.read(message)
        if (vdl <= this.vdl) read()
        else this.waiting.push({ vdl, read })
      },
      failed: () => replyUnknown(world, message),
    })
  }

  private read(message: Message): void {
    const { command } = message.body.request as Request<Statement>
    const { vdl: readPoint } = this
    const fetchAt = this.options.usesReadPoint ? readPoint : undefined
    this.cache.read(listPages(command), { readPoint, fetchAt }, (pages) => {
      const { result } = executeStatement(command, (page) => pages.get(page) ?? null)
      replyResult(this.world, message, result)
    })
  }
}
