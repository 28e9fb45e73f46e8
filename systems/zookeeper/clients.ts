/** Runs the recipes of ../shared/znodes.ts on a session with one ZooKeeper server. */
import { randomUUID } from 'node:crypto'
import type { ClientContext } from '../../harness/index.ts'
import {
  type CreateMode,
  recipeParents,
  type ZnodeSession,
  znodeClients,
} from '../shared/znodes.ts'
import { classifyError } from './errors.ts'
import { Session } from './session.ts'
import {
  create,
  getChildren,
  getData,
  NO_NODE,
  NODE_EXISTS,
  setData,
  sync,
  unless,
} from './tree.ts'
import { LOADED, WATCHED } from './watch.ts'

/** The znodes that must exist before clients start. */
export const parents: readonly string[] = [...recipeParents, WATCHED, LOADED]

class RecipeSession implements ZnodeSession {
  readonly name = randomUUID().slice(0, 8)
  onChange: ZnodeSession['onChange'] = () => {}
  private session: Session | undefined
  private waiting = new AbortController()
  private readonly fired: string[] = []
  private isClosed = false

  constructor(private readonly context: ClientContext) {}

  async start(timeoutMs: number): Promise<void> {
    this.session = await Session.open(this.context.node, timeoutMs)
    if (this.isClosed) this.session.close()
    this.session.onChange = (path) => {
      this.fired.push(path)
      this.waiting.abort()
    }
    this.session.onAnswer = () => this.reportChanges()
  }

  /**
   * Notifications are held until the next response. Otherwise a notification that follows a response in the same packet would
   * reach the recipe before that response.
   */
  private reportChanges(): void {
    for (const path of this.fired.splice(0)) this.onChange(path, 0)
  }

  create = (path: string, text: string, mode?: CreateMode) =>
    unless(NODE_EXISTS, create(this.session!, path, text, mode))
  setData = async (path: string, text: string, version?: number) =>
    (await unless(NO_NODE, setData(this.session!, path, text, version))) !== undefined
  getData = (path: string, watch?: boolean) => getData(this.session!, path, watch)
  getChildren = (path: string) => getChildren(this.session!, path)
  sync = (path: string) => sync(this.session!, path)
  end = async () => this.close()

  async awaitChange(mostMs: number): Promise<void> {
    this.waiting = new AbortController()
    if (this.fired.length === 0) await this.context.cluster.sleep(mostMs, this.waiting.signal)
    this.reportChanges()
  }

  close(): void {
    this.isClosed = true
    this.session?.close()
  }
}

export const clients = znodeClients({
  createSession: (context) => new RecipeSession(context),
  classifyError,
})
