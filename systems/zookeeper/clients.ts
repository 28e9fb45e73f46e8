/** Runs the recipes of ../shared/znodes.ts on a session with one ZooKeeper server. */
import { randomUUID } from 'node:crypto'
import type { ClientContext } from '../../harness/index.ts'
import { type CreateMode, recipeParentPaths, type ZnodeSession, znodeClients } from '../shared/znodes.ts'
import { classifyError } from './errors.ts'
import { ZooKeeperSession } from './session.ts'
import { createZnode, getChildren, getData, ignoreError, NO_NODE, NODE_EXISTS, setData, sync } from './tree.ts'
import { LOAD_PATH, WATCH_PATH } from './watch.ts'

/** The znodes that must exist before clients start. */
export const parentPaths: readonly string[] = [...recipeParentPaths, WATCH_PATH, LOAD_PATH]

class RecipeSession implements ZnodeSession {
  readonly name = randomUUID().slice(0, 8)
  onChange: ZnodeSession['onChange'] = () => {}
  private session: ZooKeeperSession | undefined
  private waiting = new AbortController()
  private readonly fired: string[] = []
  private isClosed = false

  constructor(private readonly context: ClientContext) {}

  async start(timeoutMs: number): Promise<void> {
    this.session = await ZooKeeperSession.open(this.context.node, timeoutMs)
    if (this.isClosed) this.session.close()
    this.session.onChange = (path) => {
      this.fired.push(path)
      this.waiting.abort()
    }
    this.session.onAnswer = () => this.reportChanges()
  }

  /**
   * Notifications are held until the next response. Otherwise a notification that follows a response in the same packet
   * would reach the recipe before that response.
   */
  private reportChanges(): void {
    for (const path of this.fired.splice(0)) this.onChange(path, 0)
  }

  create = (path: string, text: string, mode?: CreateMode) =>
    ignoreError(NODE_EXISTS, createZnode(this.session!, path, text, mode))
  setData = async (path: string, text: string, version?: number) =>
    (await ignoreError(NO_NODE, setData(this.session!, path, text, version))) !== undefined
  getData = (path: string, watch?: boolean) => getData(this.session!, path, watch)
  getChildren = (path: string) => getChildren(this.session!, path)
  sync = (path: string) => sync(this.session!, path)
  end = async () => this.close()

  async awaitChange(maxMs: number): Promise<void> {
    this.waiting = new AbortController()
    if (this.fired.length === 0) await this.context.cluster.sleep(maxMs, this.waiting.signal)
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
