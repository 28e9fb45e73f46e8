/** Lets a run judge what its nodes print, and read the files that it names. */
import { posix } from 'node:path'
import { EnvironmentError } from '../../../base/errors.ts'
import { settleAll } from '../../../base/promises.ts'
import { type ClusterRequest, findNode } from '../../cluster.ts'
import { type LogAccess, NO_REGULAR_FILE, type NodeFile } from '../../node-files.ts'
import type { HostNode } from './node.ts'
import type { OutputLine } from './output.ts'

const CHUNK_BYTES = 2 ** 20

interface Entry {
  /** As `find -type` names it. */
  readonly type: string
  readonly inode: string
  readonly size: number
  readonly path: string
}

/** A named path as it was before the run. */
interface Place {
  /** Without links, so that none which a node makes later can lead elsewhere. */
  readonly real: string
  /** Each log file by its inode, which a rotation keeps. Yesterday's lines must not fail today's run. */
  readonly old: ReadonlyMap<string, OldContent>
}

/** Its end tells a file that has grown from one that its server has emptied and written anew. */
interface OldContent {
  readonly size: number
  readonly end: Buffer
}

const END_BYTES = 4096

const readEnd = async (node: HostNode, entry: Entry): Promise<Buffer> =>
  Buffer.concat(await Array.fromAsync(readContent(node, entry, Math.max(0, entry.size - END_BYTES))))

const findNewContent = async (node: HostNode, entry: Entry, old: OldContent | undefined): Promise<number> =>
  old && old.size <= entry.size && old.end.equals(await readEnd(node, { ...entry, size: old.size })) ? old.size : 0

const listEntries = async ({ host: { agent } }: HostNode, path: string): Promise<readonly Entry[]> => {
  if (!(await agent.succeeds(['stat', '--', path]))) return []
  const text = await agent.ask('run', ['', 'find', path, '-ignore_readdir_race', '-printf', '%y %i %s %p\\0'])
  return [...text.matchAll(/(\w) (\d+) (\d+) ([^\0]*)\0/g)].map(([, type, inode, size, found]) => ({
    type: type!,
    inode: inode!,
    size: Number(size),
    path: found!,
  }))
}

async function* readContent({ host }: HostNode, { path, size }: Entry, from: number): AsyncGenerator<Buffer> {
  for (let at = from; at < size; at += CHUNK_BYTES)
    yield host.agent.askForBytes(`read ${at} ${Math.min(CHUNK_BYTES, size - at)}`, [path])
}

const watchOutput = (nodes: readonly HostNode[], write: (node: string, text: string, atMs: number) => void) => {
  for (const { name, output } of nodes) {
    const pass = ({ text, atMs }: OutputLine): void => write(name, `${text}\n`, atMs)
    output.lines.forEach(pass)
    output.listeners.add(pass)
  }
  return async (): Promise<void> => {
    // An answer comes after all that the agent has sent before.
    await settleAll(nodes.map(({ host }) => host.agent.readTime()))
    for (const { output } of nodes) output.flush()
    const gap = nodes.find(({ output }) => output.gap !== undefined)?.output.gap
    if (gap !== undefined) throw new EnvironmentError(gap)
  }
}

/** Call it before the nodes start. */
export const openLogAccess = async (
  nodes: readonly HostNode[],
  { files, keep }: ClusterRequest['logPaths'] = { files: [], keep: [] },
): Promise<LogAccess> => {
  const places = new Map<string, Place>()
  const logs = files.map((path) => posix.resolve(path))
  const survey = async (node: HostNode, path: string): Promise<void> => {
    const real = (await node.host.agent.run(['readlink', '-mn', '--', node.locate(path)])) || path
    const old = new Map<string, OldContent>()
    for (const entry of logs.includes(path) ? await listEntries(node, real) : [])
      if (entry.type === 'f') old.set(entry.inode, { size: entry.size, end: await readEnd(node, entry) })
    places.set(`${node.name} ${path}`, { real, old })
  }
  await settleAll(nodes.flatMap((node) => [...files, ...keep].map((path) => survey(node, posix.resolve(path)))))
  return {
    ...(nodes.every(({ output }) => output.isFollowed) && { watchOutput: (write) => watchOutput(nodes, write) }),
    async *readFiles(name, asked): AsyncGenerator<NodeFile> {
      const node = findNode(nodes, name)
      const place = places.get(`${name} ${posix.resolve(asked)}`)
      if (place === undefined) throw new Error('on hosts, schism reads only the paths that the run names')
      for (const entry of await listEntries(node, place.real)) {
        const path = posix.join(asked, posix.relative(place.real, entry.path))
        if (entry.type === 'f')
          yield {
            path,
            content: readContent(node, entry, await findNewContent(node, entry, place.old.get(entry.inode))),
          }
        else yield entry.type === 'd' ? { path, isFolder: true } : { path, problem: NO_REGULAR_FILE }
      }
    },
  }
}
