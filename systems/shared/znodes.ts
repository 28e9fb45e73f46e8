/**
 * Register, set and lock clients on top of ZooKeeper's API. Both the real ZooKeeper and the reference system use them.
 * A register is a znode, and compare-and-set uses its version. The elements of a set are the children of one znode. The
 * locks follow Hunt et al., "ZooKeeper", 2010, section 2.4.
 */
import {
  type Call,
  type Client,
  type ClientContext,
  DefiniteError,
  fullMessageOf,
  type LockCall,
  type ReadWriteCall,
  Refused,
  type WatchedRegisterCall,
} from '../../harness/index.ts'
import {
  adaptRegisters,
  adaptSet,
  createClient,
  type PerformCall,
  parseInteger,
  parseIntegerOrNull,
  readBeforeWrite,
} from './clients.ts'

export interface CreateMode {
  /** The znode is deleted when its session ends. */
  readonly ephemeral?: boolean
  /** The znode's name gets a ten-digit suffix that is larger than that of any earlier sibling. */
  readonly sequential?: boolean
}

export interface ZnodeSession {
  readonly name: string
  /** Called with the path of each watch that fires, before the responses to later requests. */
  onChange(path: string, zxid: number): void
  /** Creates the session. It lasts for at least `timeoutMs` after its last request. */
  start(timeoutMs: number): Promise<unknown>
  /** Creates a znode and returns its path. Returns undefined if the znode already exists. */
  create(path: string, text: string, mode?: CreateMode): Promise<string | undefined>
  /** Writes a znode. Returns false if it does not exist. @throws if `version` is given and does not match */
  setData(path: string, text: string, version?: number): Promise<boolean>
  /** Reads a znode. @param watch whether to set a one-time watch, which works only if the znode exists */
  getData(path: string, watch?: boolean): Promise<{ readonly text: string; readonly version: number } | undefined>
  getChildren(path: string): Promise<readonly string[]>
  sync(path: string): Promise<unknown>
  /** Returns when a watch fires, or after `maxMs`. */
  awaitChange(maxMs: number): Promise<unknown>
  /** Ends the session. */
  end(): Promise<unknown>
  close(): unknown
}

export interface ZnodeDriver<S extends ZnodeSession = ZnodeSession> {
  /** Creates a session that has not started yet. @param signal returns the abort signal of the current operation */
  createSession(context: ClientContext, signal: () => AbortSignal): S
  classifyError(error: unknown): unknown
}

export const recipeOptions = {
  reads: {
    type: 'choice',
    summary: "plain: read from the client's own server, which may be stale; sync: call sync before each read",
    choices: ['plain', 'sync'],
    default: 'sync',
  },
  recipe: {
    type: 'choice',
    summary: 'locks: with herd, all clients watch one znode; with queue, each watches the one before its own',
    choices: ['herd', 'queue'],
    default: 'queue',
    drawn: ['herd', 'queue'],
  },
} as const

const REGISTERS = '/register'
const SET = '/set'
const LOCKS = '/lock'
export const recipeParentPaths: readonly string[] = [REGISTERS, SET, LOCKS]

const SESSION_MS = 10_000
/** How long a client waits for a lock, ms. */
const LOCK_WAIT_MS = 1000

const start = (session: ZnodeSession, timeoutMs: number): Promise<unknown> =>
  session.start(timeoutMs).catch((error: unknown) => {
    throw new DefiniteError(fullMessageOf(error))
  })

/**
 * Returns a function that opens a client. Each client runs `recipe` on its own session, which starts at the first
 * operation.
 */
export const recipeClient =
  <S extends ZnodeSession, C extends Call>(
    driver: ZnodeDriver<S>,
    recipe: (session: S, context: ClientContext) => PerformCall<C>,
  ) =>
  async (context: ClientContext): Promise<Client<C>> => {
    let current: AbortSignal
    let isStarted = false
    const session = driver.createSession(context, () => current)
    const perform = recipe(session, context)
    const invoke: PerformCall<C> = async (call, signal) => {
      current = signal
      if (!isStarted) await start(session, SESSION_MS)
      isStarted = true
      return perform(call, signal)
    }
    return createClient(session, invoke, driver.classifyError)
  }

/**
 * Writes a register, and creates its znode if needed. Retrying is safe, because a rejected setData or create has no
 * effect.
 */
const write = async (session: ZnodeSession, key: unknown, value: number): Promise<number> => {
  const [path, text] = [`${REGISTERS}/${key}`, String(value)]
  while (!(await session.setData(path, text)) && !(await session.create(path, text)));
  return value
}

const registers = (session: ZnodeSession, { options }: ClientContext) => {
  const read = async (key: string) => {
    if (options.reads !== 'plain') await session.sync(REGISTERS)
    return session.getData(`${REGISTERS}/${key}`)
  }
  return adaptRegisters({
    read: async (key) => parseIntegerOrNull((await read(key))?.text),
    write: (key, value) => write(session, key, value),
    compareAndSet: async (key, from, to) => {
      const znode = await readBeforeWrite(read(key))
      const saw = parseIntegerOrNull(znode?.text)
      if (saw === from && !(await session.setData(`${REGISTERS}/${key}`, String(to), znode!.version)))
        throw new DefiniteError('no node')
      return saw
    },
  })
}

const elements = (session: ZnodeSession, { options }: ClientContext) =>
  adaptSet({
    read: async () => {
      if (options.reads !== 'plain') await session.sync(SET)
      return (await session.getChildren(SET)).map(parseInteger)
    },
    add: (element) => session.create(`${SET}/${element}`, ''),
  })

/**
 * Registers whose reads skip `sync`. Creating a session is a write, so a new session sees all that the previous session
 * saw.
 */
const plainRegisters =
  (session: ZnodeSession): PerformCall<ReadWriteCall> =>
  async ({ f, key, value }) =>
    f === 'write'
      ? write(session, key, value)
      : parseIntegerOrNull((await session.getData(`${REGISTERS}/${key}`))?.text)

const watchedRegisters = (session: ZnodeSession): PerformCall<WatchedRegisterCall> => {
  const counts = new Map<string, number>()
  session.onChange = (path) => void counts.set(path, (counts.get(path) ?? 0) + 1)
  return async ({ f, key, value }) => {
    if (f === 'write') return write(session, key, value)
    const path = `${REGISTERS}/${key}`
    const znode = await session.getData(path, true)
    // Fail the read if the znode does not exist, because ZooKeeper then sets no watch.
    if (znode === undefined) throw new Refused(null)
    return {
      value: parseInteger(znode.text),
      session: session.name,
      notifications: counts.get(path) ?? 0,
    }
  }
}

/** Opens lock clients. Each acquire starts a new session, and the session timeout serves as the lock's lease. */
const lockClient =
  (driver: ZnodeDriver) =>
  async (context: ClientContext): Promise<Client<LockCall>> => {
    let current: AbortSignal
    let session: ZnodeSession | undefined
    const perform: PerformCall<LockCall> = async ({ f, key, value }, signal) => {
      current = signal
      if (f === 'release' && session === undefined) throw new DefiniteError('the lock is not held')
      await session?.end()
      await session?.close()
      session = undefined
      if (f === 'release') return null
      session = driver.createSession(context, () => current)
      await start(session, value.ttlMs)
      const { isHeld, ...more } = await acquire(session, `${key}-`, context)
      if (isHeld) return { ...value, ...more }
      await perform({ f: 'release', value: null }, signal)
      throw new Refused({ ...value, notifications: more.notifications })
    }
    return createClient({ close: () => session?.close() }, perform, driver.classifyError)
  }

/**
 * Tries to take a lock for up to `LOCK_WAIT_MS`, and counts the watch notifications that it receives meanwhile.
 *
 * With `herd`, all clients try to create the same ephemeral znode. The losers watch it, so each release wakes all of
 * them. With `queue`, each client creates an ephemeral sequential znode and watches only its predecessor. The lowest
 * number holds the lock, and serves as the fencing token.
 *
 * Example: with znodes 3, 4 and 7, client 3 holds the lock, 4 watches 3, and 7 watches 4. If 4's session ends, 7 wakes
 * up, lists the znodes again, and watches 3.
 *
 * Cost: with n waiting clients, a release sends up to n notifications with `herd`, and one with `queue`.
 * Source: Hunt et al., "ZooKeeper", 2010, section 2.4.
 */
const acquire = async (session: ZnodeSession, lock: string, { cluster, options }: ClientContext) => {
  const end = cluster.uptimeMs() + LOCK_WAIT_MS
  const path = `${LOCKS}/${lock}`
  let notifications = 0
  session.onChange = () => void notifications++
  const ownZnode =
    options.recipe === 'herd' ? undefined : await session.create(path, '', { ephemeral: true, sequential: true })
  const findBlocker = async (): Promise<string | undefined> => {
    if (ownZnode === undefined) return (await session.create(path, '', { ephemeral: true })) ? undefined : path
    const queue = (await session.getChildren(LOCKS)).map((name) => `${LOCKS}/${name}`)
    if (!queue.includes(ownZnode)) throw new Error('session expired')
    return queue
      .filter((other) => other.startsWith(path) && other < ownZnode)
      .sort()
      .at(-1)
  }
  while (cluster.uptimeMs() < end) {
    const blocker = await findBlocker()
    if (blocker === undefined)
      return {
        isHeld: true,
        notifications,
        ...(ownZnode && { token: Number(ownZnode.slice(-10)) }),
      }
    const before = notifications
    if ((await session.getData(blocker, true)) && notifications === before)
      await session.awaitChange(Math.max(1, end - cluster.uptimeMs()))
  }
  return { isHeld: false, notifications }
}

export const znodeClients = (driver: ZnodeDriver) => ({
  register: recipeClient(driver, registers),
  set: recipeClient(driver, elements),
  session: recipeClient(driver, plainRegisters),
  'watched-register': recipeClient(driver, watchedRegisters),
  lock: lockClient(driver),
})
