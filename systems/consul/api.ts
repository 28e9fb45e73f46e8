/**
 * A client for Consul's HTTP API, on one connection and without retries. Followers forward requests to the leader.
 * Values are base64 in responses and plain text in requests, except in transactions.
 */
import { type ClientContext, type ClusterNode, DefiniteError } from '../../harness/index.ts'
import { parseJson } from '../shared/clients.ts'
import { HttpConnection } from '../shared/http.ts'

export const API_PORT = 8500

/** An entry of the key-value store. */
export interface KvEntry {
  readonly Key: string
  readonly Value: string | null
  readonly ModifyIndex: number
  /** How many times the key's lock has been acquired. */
  readonly LockIndex: number
  /** The session that holds the key's lock. */
  readonly Session?: string
}

/** An operation of a transaction; the fields depend on the verb. */
export interface TxnOperation {
  readonly Verb: 'set' | 'lock' | 'check-index' | 'check-not-exists'
  readonly Key: string
  /** Encoded in base64. */
  readonly Value?: string
  readonly Index?: number
  readonly Session?: string
}

/** An error response from Consul. */
export class ConsulError extends Error {
  override readonly name = 'ConsulError'
}

export class ConsulApi extends HttpConnection {
  /** The query parameter that sets the consistency mode of each read. */
  private readonly mode: string

  constructor(node: Pick<ClusterNode, 'endpoint'>, { reads = 'consistent' }: ClientContext['options'] = {}) {
    super(node.endpoint(API_PORT))
    this.mode = reads === 'default' ? '' : `&${reads}`
  }

  /** Sends a PUT request and parses the response. @throws ConsulError for an error status, or the connection's error */
  async put<Reply>(path: string, content: unknown, signal: AbortSignal): Promise<Reply> {
    const { status, body } = await this.request('PUT', path, content, signal)
    if (status !== 200) throw new ConsulError(body.trim())
    return parseJson(body) as Reply
  }

  /** Sends a GET request and parses the response. @throws ConsulError for an error status, or the connection's error */
  async ask<Reply>(path: string, signal: AbortSignal): Promise<Reply> {
    const { status, body } = await this.request('GET', path, undefined, signal)
    if (status !== 200) throw new ConsulError(body.trim())
    return parseJson(body) as Reply
  }

  /**
   * Applies the operations atomically.
   * @returns the entries of those operations that return one
   * @throws DefiniteError when the transaction is rolled back; ConsulError for any other error status
   */
  async transact(operations: readonly TxnOperation[], signal: AbortSignal): Promise<readonly KvEntry[]> {
    const content = operations.map((KV) => ({ KV }))
    const path = `/v1/txn?${this.mode}`
    const { status, body } = await this.request('PUT', path, content, signal)
    if (status === 409) throw new DefiniteError(parseTxnErrors(body))
    if (status !== 200) throw new ConsulError(body.trim())
    const { Results } = parseJson(body) as {
      readonly Results: readonly { readonly KV: KvEntry }[] | null
    }
    return (Results ?? []).map(({ KV }) => KV)
  }

  /**
   * Reads entries, or only their keys.
   * @param query `NAME?`, `PREFIX?recurse` or `PREFIX?keys`
   * @returns the matches, and the index of the last change
   * @throws ConsulError for an error status
   */
  async read<Found = KvEntry>(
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

/** Extracts the error messages from the response to a rolled-back transaction. */
const parseTxnErrors = (body: string): string => {
  const { Errors } = JSON.parse(body) as { readonly Errors: readonly { readonly What: string }[] }
  return Errors.map(({ What }) => What).join(', ')
}

export const toBase64 = (text: string): string => Buffer.from(text).toString('base64')
export const fromBase64 = (base64: string | null): string => Buffer.from(base64 ?? '', 'base64').toString()
