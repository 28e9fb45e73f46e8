/**
 * The messages of nodes, as they are sent and handled. Only backends in which schism is the network can report them.
 */

export interface MessageEvent {
  /** `receive` is reported after a simulated node has handled the message, and when a program is given it. */
  readonly on: 'send' | 'receive'
  readonly node: string
  /** The other end: a node or a client. */
  readonly peer: string
  readonly type: string
  /**
   * Whether the peer is a node, and this process has not sent (or received) this type for half a second, or ever.
   * Messages with and without unsynced writes count separately.
   */
  readonly isRare: boolean
  /**
   * For `send`, the node's unsynced writes if a sync is in progress. For `receive`, the unsynced writes that this
   * message has caused.
   */
  readonly unsynced: number
}

export interface MessageEvents {
  /** Whether events count unsynced writes. Those of programs do not. */
  readonly seesWrites: boolean
  /**
   * Calls `listen` for every event from now on. If `listen` returns true, the promises that it has settled continue
   * before any time passes.
   * @returns a function that stops it
   */
  follow(listen: (event: MessageEvent) => boolean): () => void
}
