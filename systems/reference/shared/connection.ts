/**
 * TCP-like connections: each belongs to one run of a node (from process start to crash) and executes a request at most
 * once. The node refuses requests that were meant for an earlier run, and ignores duplicates. Stores whose commands
 * have no sequence numbers need this, because a late duplicate of a write would overwrite later writes.
 */
import {
  type Body,
  type Call,
  type Client,
  type ClientContext,
  DefiniteError,
  isDefinite,
  type Message,
  type NodeConnection,
  refusal,
  type World,
} from '../../../harness/index.ts'
import { refuse, reply } from './replies.ts'

/** Timeout of the `hello` handshake, which returns the ID of the node's run, ms. */
const HELLO_MS = 300
/** Longer than any operation, so that only the operation's own timeout aborts a request, ms. */
export const NO_TIMEOUT_MS = 600_000

/** The client side of a connection. */
class Connection {
  private conversation: Promise<NodeConnection> | undefined
  private run: string | undefined

  constructor(private readonly context: ClientContext) {}

  /** @throws DefiniteError when the request was certainly not executed; another error when the outcome is unknown */
  async request(body: Body, signal: AbortSignal): Promise<Body> {
    const { cluster, node } = this.context
    this.conversation ??= cluster.messages!.open(node.name)
    const conversation = await this.conversation
    this.run ??= await askRun(conversation, signal)
    const answer = await conversation.request({ run: this.run, ...body }, signal, NO_TIMEOUT_MS)
    if (answer.isOtherRun === true) this.run = undefined
    return throwIfError(answer)
  }

  async close(): Promise<void> {
    await (await this.conversation)?.close()
  }
}

/** Opens clients that send all requests over one connection to their own node. */
export const connectedClient =
  <C extends Call>(invoke: (call: C, request: (body: Body) => Promise<Body>) => Promise<C['value']>) =>
  async (context: ClientContext): Promise<Client<C>> => {
    const connection = new Connection(context)
    return {
      invoke: (call, signal) => invoke(call, (body) => connection.request(body, signal)),
      close: () => connection.close(),
    }
  }

const askRun = async (conversation: NodeConnection, signal: AbortSignal): Promise<string> => {
  const answer = await conversation.request({ type: 'hello' }, signal, HELLO_MS).catch((): Body => ({ type: 'error' }))
  if (typeof answer.run === 'string') return answer.run
  throw new DefiniteError('the node does not answer, so the request was not sent')
}

/**
 * @throws DefiniteError when the answer says that the request was certainly not executed; Error when that is unknown
 */
export const throwIfError = (answer: Body): Body => {
  if (answer.type !== 'error') return answer
  const text = String(answer.text)
  throw isDefinite(answer.code as number) ? new DefiniteError(text) : new Error(text)
}

/** The server side of a connection. */
export class AtMostOnce {
  private readonly seen = new Set<string>()

  /** @param run a unique ID for this run of the node */
  constructor(
    private readonly world: World,
    private readonly run: string,
  ) {}

  /**
   * Returns whether the node should execute a request. Answers handshakes and refusals itself, and drops duplicates. A
   * request that is refused while the node is still joining counts as seen, so that a later duplicate is not executed.
   */
  admits(message: Message, isMember = true): boolean {
    const { src, body } = message
    if (body.type === 'hello') {
      reply(this.world, message, { type: 'hello_ok', run: this.run })
      return false
    }
    if (body.run !== this.run) {
      const refused = refusal(message, 'temporarily-unavailable', 'sent to an earlier run')
      this.world.send(src, { isOtherRun: true, ...refused })
      return false
    }
    const name = `${src}/${body.msg_id}`
    if (this.seen.has(name)) return false
    this.seen.add(name)
    if (!isMember) refuse(this.world, message, 'temporarily-unavailable', 'this node is still joining')
    return isMember
  }
}
