/** Client connections to nodes of a reference system, with requests and answers in Maelstrom's format. */
import type { Body } from '../program.ts'

/** One client's connection to one node. */
export interface NodeConnection {
  /**
   * Sends a request and returns the answer, which may be of type `error`. Times out after `withinMs`. @throws
   * DefiniteError if the request was certainly not sent; another error if that is uncertain
   */
  request(body: Body, signal: AbortSignal, withinMs: number): Promise<Body>
  close(): Promise<void>
}

export interface Messages {
  /** Returns a client name that is unique in the run. */
  name(): string
  /** Opens a connection for a new client. If the node is unreachable, only the first request fails. */
  open(node: string): Promise<NodeConnection>
}
