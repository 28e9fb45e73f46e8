/** Operations on znodes. They throw what `ZooKeeperSession.call` throws. */
import type { CreateMode } from '../shared/znodes.ts'
import { type JuteWriter, opcodes } from './protocol.ts'
import { ZooKeeperError, type ZooKeeperSession } from './session.ts'

export const NO_NODE = -101
export const NODE_EXISTS = -110

/** The ACL bits for all permissions. Every znode here grants them to `world:anyone`. */
const ALL = 31

/** Creates a znode. @returns its path */
export const createZnode = async (
  session: ZooKeeperSession,
  path: string,
  text: string,
  { ephemeral, sequential }: CreateMode = {},
): Promise<string> => {
  const flags = (ephemeral ? EPHEMERAL : 0) | (sequential ? SEQUENTIAL : 0)
  return (await session.call(opcodes.create, (request) => newZnode(request, path, text).int(flags))).text()
}

const EPHEMERAL = 1

/** This flag appends a unique sequence number to the new znode's name. */
const SEQUENTIAL = 2

/** Creates a sequential znode. @returns the zxid of its creation */
export const createSequential = async (session: ZooKeeperSession, path: string): Promise<number> => {
  const answer = await session.call(opcodes.create2, (request) => newZnode(request, path, '').int(SEQUENTIAL))
  answer.text()
  return Number(answer.long())
}

const newZnode = (request: JuteWriter, path: string, text: string): JuteWriter =>
  request.text(path).text(text).int(1).int(ALL).text('world').text('anyone')

/**
 * Returns the zxids of a znode's creation and of the last change to its children.
 * @param watches whether to set a one-time watch
 */
export const getZxids = async (
  session: ZooKeeperSession,
  path: string,
  watches = false,
): Promise<{ readonly created: number; readonly children: number }> => {
  const stat = await session.call(opcodes.exists, (request) => request.text(path).bool(watches))
  const created = Number(stat.long())
  // Skips mzxid, ctime, mtime, three versions, the ephemeral owner, the data length and the number of children.
  for (let field = 0; field < 3; field++) stat.long()
  for (let field = 0; field < 3; field++) stat.int()
  stat.long()
  for (let field = 0; field < 2; field++) stat.int()
  return { created, children: Number(stat.long()) }
}

/** Watches a znode and all below it until the session ends. Needs ZooKeeper 3.6. */
export const addWatch = (session: ZooKeeperSession, path: string): Promise<unknown> =>
  session.call(opcodes.addWatch, (request) => request.text(path).int(RECURSIVE))

/** The mode of a persistent watch that includes children. */
const RECURSIVE = 1

/** Reads a znode's data and version from the session's server; undefined if the znode does not exist. */
export const getData = async (
  session: ZooKeeperSession,
  path: string,
  watches = false,
): Promise<{ readonly text: string; readonly version: number } | undefined> => {
  const answer = await ignoreError(
    NO_NODE,
    session.call(opcodes.getData, (request) => request.text(path).bool(watches)),
  )
  if (answer === undefined) return undefined
  const text = answer.text()
  // Skips czxid, mzxid, ctime and mtime.
  for (let field = 0; field < 4; field++) answer.long()
  return { text, version: answer.int() }
}

/**
 * Writes an existing znode. @param version the version that it must have; -1: any
 * @returns the leader's time of the write, ms since 1970
 */
export const setData = async (session: ZooKeeperSession, path: string, text: string, version = -1): Promise<number> => {
  const stat = await session.call(opcodes.setData, (request) => request.text(path).text(text).int(version))
  // Skips czxid, mzxid and ctime.
  for (let field = 0; field < 3; field++) stat.long()
  return Number(stat.long())
}

/** Reads the names of a znode's children from the session's server. */
export const getChildren = async (session: ZooKeeperSession, path: string): Promise<readonly string[]> =>
  (await session.call(opcodes.getChildren, (request) => request.text(path).bool(false))).texts()

/** Waits until the session's server has caught up with the leader. */
export const sync = (session: ZooKeeperSession, path: string): Promise<unknown> =>
  session.call(opcodes.sync, (request) => request.text(path))

/** Awaits a request. Returns undefined instead of throwing if the request fails with the error `code`. */
export const ignoreError = async <T>(code: number, answer: Promise<T>): Promise<T | undefined> => {
  try {
    return await answer
  } catch (error) {
    if (error instanceof ZooKeeperError && error.code === code) return undefined
    throw error
  }
}
