/**
 * Consul's HTTP API, on one connection and without retries. A server that does not lead forwards requests to the leader. Values
 * are in base64 in answers, and plain in requests.
 */
import { type ClientContext, type ClusterNode, DefiniteError } from '../../harness/index.ts'
import { parseJson } from '../shared/clients.ts'
import { HttpConnection } from '../shared/http.ts'

export const API_PORT = 8500

/** An entry of the key-value store. */
export interface Entry {
  readonly Key: string
  readonly Value: string | null
  readonly ModifyIndex: number
  /** How often its lock was acquired. */
  readonly LockIndex: number
  /** The session that holds its lock. */
  readonly Session?: string
}

/** An operation of a transaction; the fields depend on the verb. */
export interface Operation {
  readonly Verb: 'set' | 'lock' | 'check-index' | 'check-not-exists'
  readonly Key: string
  /** In base64. */
  readonly Value?: string
  readonly Index?: number
  readonly Session?: string
}

/** An error that Consul answered, with its message. */
export class ConsulError extends Error {
  override readonly name = 'ConsulError'
}

export class Api extends HttpConnection {
  /** Added to each read: the consistency mode. */
  private readonly mode: string

  constructor(
    node: Pick<ClusterNode, 'endpoint'>,
    { reads = 'consistent' }: ClientContext['options'] = {},
  ) {
    super(node.endpoint(API_PORT))
    this.mode = reads === 'default' ? '' : `&${reads}`
  }

  /** @throws ConsulError when Consul refuses; whatever the connection throws */
  async put<Reply>(path: string, content: unknown, signal: AbortSignal): Promise<Reply> {
    const { status, body } = await this.request('PUT', path, content, signal)
    if (status !== 200) throw new ConsulError(body.trim())
    return parseJson(body) as Reply
  }

  /** Asks a server about itself. @throws as `put` */
  async ask<Reply>(path: string, signal: AbortSignal): Promise<Reply> {
    const { status, body } = await this.request('GET', path, undefined, signal)
    if (status !== 200) throw new ConsulError(body.trim())
    return parseJson(body) as Reply
  }

  /**
   * Performs all operations at once, or none. @returns the entries after the operations that have one
   * @throws DefiniteError when one of them is impossible; as `put`
   */
  async transact(operations: readonly Operation[], signal: AbortSignal): Promise<readonly Entry[]> {
    const content = operations.map((KV) => ({ KV }))
    const path = `/v1/txn?${this.mode}`
    const { status, body } = await this.request('PUT', path, content, signal)
    if (status === 409) throw new DefiniteError(reasonIn(body))
    if (status !== 200) throw new ConsulError(body.trim())
    const { Results } = parseJson(body) as {
      readonly Results: readonly { readonly KV: Entry }[] | null
    }
    return (Results ?? []).map(({ KV }) => KV)
  }

  /**
   * Reads entries, or only their keys. @param query says which ones: `NAME?`, `PREFIX?recurse`, `PREFIX?keys`
   * @returns them, and the index of the last change. @throws as `put`
   */
  async read<Found = Entry>(
    query: string,
    signal: AbortSignal,
  ): Promise<{ readonly found: readonly Found[]; readonly index: number }> {
    const path = `/v1/kv/${query}${this.mode}`
    const { status, body, headers } = await this.request('GET', path, undefined, signal)
    if (status !== 200 && !(status === 404 && body === '')) throw new ConsulError(body.trim())
    return {
      found: status === 404 ? [] : (parseJson(body) as readonly Found[]),
      index: Number(headers['x-consul-index']),
    }
  }
}

/** The message in the answer to a transaction that was rolled back. */
const reasonIn = (body: string): string => {
  const { Errors } = JSON.parse(body) as { readonly Errors: readonly { readonly What: string }[] }
  return Errors.map(({ What }) => What).join(', ')
}

export const encode = (text: string): string => Buffer.from(text).toString('base64')
export const decode = (base64: string | null): string =>
  Buffer.from(base64 ?? '', 'base64').toString()
