/**
 * etcd's gRPC API as JSON over HTTP, on one connection and without retries. Keys and values are in base64, and 64-bit
 * numbers are strings. Fields with a zero value are missing: `succeeded` is absent when false.
 */
import type { ClusterNode } from '../../harness/index.ts'
import { parseJson } from '../shared/clients.ts'
import { CLIENT_PORT } from '../shared/etcd-member.ts'
import { HttpConnection } from '../shared/http.ts'

export interface RangeReply {
  readonly kvs?: readonly {
    readonly key: string
    readonly value?: string
    readonly create_revision?: string
    readonly mod_revision?: string
  }[]
}
export interface TxnReply {
  readonly succeeded?: boolean
  readonly responses?: readonly { readonly response_range?: RangeReply }[]
}
export interface StatusReply {
  readonly header: { readonly member_id?: string }
  readonly leader?: string
  readonly errors?: readonly string[]
}
export interface MembersReply {
  readonly members: readonly EtcdMember[]
}
/** An entry of etcd's member list. It has no name until the member has started. */
export interface EtcdMember {
  readonly ID: string
  readonly name?: string
  readonly peerURLs?: readonly string[]
  readonly clientURLs?: readonly string[]
}

/** An error response from etcd. */
export class EtcdError extends Error {
  override readonly name = 'EtcdError'
}

export class EtcdGateway extends HttpConnection {
  constructor(private readonly node: Pick<ClusterNode, 'endpoint' | 'version'>) {
    super(node.endpoint(CLIENT_PORT))
  }

  /** Sends one request and parses the response. @throws EtcdError for an error status, or the connection's error */
  async call<Reply>(path: string, request: object, signal: AbortSignal): Promise<Reply> {
    const { status, body } = await this.request('POST', this.toVersionedPath(path), request, signal)
    if (status !== 200) throw new EtcdError(parseErrorMessage(status, body))
    return parseJson(body) as Reply
  }

  override lines(path: string, body: string): AsyncGenerator<string> {
    return super.lines(this.toVersionedPath(path), body)
  }

  private toVersionedPath(path: string): string {
    return this.node.version?.startsWith('3.3.') ? path.replace(/^\/v3\//, '/v3beta/') : path
  }
}

/** Extracts the message from an error response; falls back to the HTTP status. */
export const parseErrorMessage = (statusCode: number, text: string): string => {
  try {
    // Version 1 of grpc-gateway puts the text in `error` and `message`, version 2 only in `message`.
    const { error, message } = JSON.parse(text) as Readonly<Record<string, unknown>>
    if (typeof error === 'string') return error
    if (typeof message === 'string') return message
  } catch {
    // The body is not JSON, so fall back to the status.
  }
  return `HTTP ${statusCode}`
}

export const toBase64 = (text: string): string => Buffer.from(text).toString('base64')
export const fromBase64 = (base64: string): string => Buffer.from(base64, 'base64').toString()
