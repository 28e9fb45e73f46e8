/**
 * Reads and changes the files in data folders, from the agent and inside each node's jail. A running node sees a change
 * at its next read, because it shares the page cache.
 */
import picomatch from 'picomatch'
import type { DataFile, Disks } from '../../../plugin/capabilities/disks.ts'
import type { Agent } from '../agent.ts'
import { locateJail, runJailed, runJailedProgram } from './jail.ts'

type Files = Pick<Disks, 'list' | 'read' | 'write' | 'truncate' | 'snapshot' | 'restore' | 'changes' | 'damaged'>

/** Arguments that make `find` print each file's size and path, and tolerate files that vanish meanwhile. */
const findArguments = ['-ignore_readdir_race', '-type', 'f', '-printf', '%s %P\\0']

/** Files that schism itself writes into a data folder during faults. */
const schismFilePattern = /^\.schism-/

/** Prints the jails whose data is marked as damaged. Jails exist only if a fault needs access to files. */
const findMarked =
  'for jail; do if [ -x "$jail/enter" ] && "$jail/enter" stat /data/.schism-damaged >/dev/null 2>&1; then echo "$jail"; fi; done'

export const createDataFileAccess = (agent: Agent, nodes: readonly string[]): Files => {
  const lines = async (
    verb: string,
    node: string,
    ...rest: readonly (string | number)[]
  ): Promise<readonly string[]> => {
    const task = `${verb} files of ${node}`
    const output = await runJailedProgram(agent, node, task, 'docker/disks/files.pl', [verb, ...rest])
    return output.split('\n').slice(0, -1)
  }
  const buffers = async (...request: Parameters<typeof lines>): Promise<readonly Buffer[]> =>
    (await lines(...request)).map((hex) => Buffer.from(hex, 'hex'))
  const copy = (verb: 'save' | 'restore' | 'compare', node: string) =>
    runJailedProgram(agent, node, `${verb} the files of ${node}`, 'docker/disks/copy.sh', [verb])
  return {
    list: async (node, glob) => {
      const argv = ['find', '/data', ...findArguments]
      const listing = await runJailed(agent, node, `list the files of ${node}`, argv)
      return matchFiles(parseFiles(listing), glob)
    },
    read: (node, ranges) => buffers('read', node, ...ranges.flatMap(({ path, at, bytes }) => [path, at, bytes])),
    write: (node, edits) =>
      buffers('write', node, ...edits.flatMap(({ path, at, content }) => [path, at, content.toString('hex')])),
    truncate: async (node, path, length) => {
      const [left = ''] = await lines('truncate', node, path, length)
      return left === '' ? undefined : Number(left)
    },
    snapshot: async (node) => {
      await copy('save', node)
    },
    restore: async (node) => {
      await copy('restore', node)
      await lines('mark', node)
    },
    changes: async (node) => Number(await copy('compare', node)),
    damaged: async () => {
      const output = await agent.run(['sh', '-c', findMarked, 'sh', ...nodes.map(locateJail)])
      return nodes.filter((node) => output.split('\n').includes(locateJail(node)))
    },
  }
}

const parseFiles = (listing: string): readonly DataFile[] =>
  listing.split('\0').flatMap((entry) => {
    const space = entry.indexOf(' ')
    return space < 0 ? [] : [{ path: entry.slice(space + 1), bytes: Number(entry.slice(0, space)) }]
  })

/** The files that match a glob, sorted by path. */
export const matchFiles = (files: readonly DataFile[], glob: string): readonly DataFile[] => {
  const matchesGlob = picomatch(glob, { dot: true })
  return files
    .filter(({ path }) => !schismFilePattern.test(path) && matchesGlob(path))
    .toSorted((a, b) => (a.path < b.path ? -1 : 1))
}
