/**
 * The client library. It asks the master where chunks are, caches that, and talks to the chunkservers (sections 2.4,
 * 3.1).
 */
import type { Client, ClientContext, FileCall } from '../../../harness/index.ts'
import { Connections } from '../shared/client.ts'
import { type Cells, CHUNK_CELLS, type ChunkLocation, isStrict, LEASE_MS, MASTER } from './chunks.ts'

/**
 * How long chunk locations are cached, and thus how long a client may read from a stale replica (section 2.7.1), ms.
 */
export const CACHE_MS = 400

type IndexedLocation = ChunkLocation & { readonly index: number }

export class GfsClient implements Client<FileCall> {
  private readonly connections: Connections
  private readonly name: string
  private readonly isStrict: boolean
  /** Cached chunk locations with their primaries, by file and chunk index. */
  private readonly primaries = new Map<string, ChunkLocation>()
  private readonly files = new Map<string, { readonly askedAt: number; readonly chunks: readonly IndexedLocation[] }>()
  /** For each file, the index of the first chunk that may have room for an append. */
  private readonly ends = new Map<string, number>()
  private operation = 0
  private attempt = 0

  constructor(private readonly context: ClientContext) {
    const { bug, variant } = context.options
    this.connections = new Connections(context.cluster)
    this.name = context.cluster.messages!.name()
    this.isStrict = isStrict({ bug: String(bug), variant: String(variant) })
  }

  async invoke({ f, key, value }: FileCall, signal: AbortSignal): Promise<FileCall['value']> {
    const file = String(key)
    this.operation++
    if (f === 'read') return this.connections.retry((nth) => this.read(file, nth, signal))
    const data: Cells = Array(value.size).fill(value.record)
    if (f === 'append') return { ...value, offset: await this.append(file, data, signal) }
    await this.write(file, data, value.offset!, signal)
    return value
  }

  close(): Promise<void> {
    return this.connections.close()
  }

  private async append(file: string, data: Cells, signal: AbortSignal): Promise<number> {
    for (let index = this.ends.get(file) ?? 0; ; index++) {
      this.ends.set(file, index)
      const { offset } = await this.atPrimary(file, index, signal, (chunk) => this.mutate(chunk, data, {}, signal))
      if (offset < CHUNK_CELLS) return index * CHUNK_CELLS + offset
    }
  }

  /** A write that crosses a chunk boundary becomes two mutations, and other clients' writes may land between them. */
  private async write(file: string, data: Cells, from: number, signal: AbortSignal): Promise<void> {
    const offset = from % CHUNK_CELLS
    const part = data.slice(0, CHUNK_CELLS - offset)
    await this.atPrimary(file, Math.floor(from / CHUNK_CELLS), signal, (chunk) =>
      this.mutate(chunk, part, { offset }, signal),
    )
    if (part.length < data.length) await this.write(file, data.slice(part.length), from + part.length, signal)
  }

  private async mutate(
    { handle, version, replicas }: ChunkLocation,
    data: Cells,
    offsetField: object,
    signal: AbortSignal,
  ) {
    const { connections, name: client, operation } = this
    const attempt = ++this.attempt
    const [primary = '', ...chain] = replicas
    if (!(await connections.call(primary, { type: 'Push', client, attempt, data, chain }, signal))) return undefined
    return connections.call<{ offset: number }>(
      primary,
      { type: 'Mutate', handle, version, client, operation, attempt, ...offsetField },
      signal,
    )
  }

  /** Retries a request to a chunk's primary, and asks the master for the primary again after each failure. */
  private atPrimary<T>(
    file: string,
    index: number,
    signal: AbortSignal,
    ask: (chunk: ChunkLocation) => Promise<T | undefined>,
  ): Promise<T> {
    const { connections, primaries } = this
    const name = `${file}/${index}`
    return connections.retry(async (nth) => {
      const known = primaries.get(name)
      const request = { type: 'FindPrimary', file, index, failed: known?.version ?? 0 }
      const chunk = (nth === 0 && known) || (await connections.call<ChunkLocation>(MASTER, request, signal, LEASE_MS))
      if (chunk === undefined) return undefined
      primaries.set(name, chunk)
      return ask(chunk)
    })
  }

  private async read(file: string, nth: number, signal: AbortSignal): Promise<Cells | undefined> {
    const chunks = await this.locate(file, nth > 0 || this.isStrict, signal)
    if (chunks === undefined) return undefined
    const readAt = (replica: string | undefined, { handle, version }: ChunkLocation) =>
      replica === undefined
        ? undefined
        : this.connections.call<{ cells: Cells }>(replica, { type: 'Read', handle, version }, signal)
    const all: (number | null)[] = []
    for (const chunk of chunks) {
      const { index, replicas } = chunk
      // The nearest replica is the one on the client's own node.
      const nearest = Math.max(0, replicas.indexOf(this.context.node.name))
      const answer = this.isStrict
        ? await this.atPrimary(file, index, signal, async (leased) => readAt(leased.replicas[0], leased))
        : await readAt(replicas[(nearest + nth) % replicas.length], chunk)
      if (answer === undefined) return undefined
      for (const [cell, record] of answer.cells.entries()) all[index * CHUNK_CELLS + cell] = record
    }
    return Array.from(all, (record) => record ?? null)
  }

  private async locate(
    file: string,
    mustAsk: boolean,
    signal: AbortSignal,
  ): Promise<readonly IndexedLocation[] | undefined> {
    const askedAt = this.context.cluster.uptimeMs()
    const cached = mustAsk ? undefined : this.files.get(file)
    if (cached && askedAt - cached.askedAt < CACHE_MS) return cached.chunks
    const answer = await this.connections.call<{ chunks: IndexedLocation[] }>(MASTER, { type: 'Locate', file }, signal)
    const kept = (this.context.options.bug === 'GF3' && cached?.chunks) || []
    const chunks = answer?.chunks.map((chunk) => kept.find(({ handle }) => handle === chunk.handle) ?? chunk)
    if (chunks) this.files.set(file, { askedAt, chunks })
    return chunks
  }
}
