/** Reads the output and the named files of a run's nodes. `checkers/run/logs.ts` judges the result. */
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { StringDecoder } from 'node:string_decoder'
import { pluralize } from '../../../checkers/shared/format.ts'
import type { LogObservation } from '../../../checkers/shared/log-events.ts'
import { isInside } from '../../../results/platform.ts'
import type { RunningCluster } from '../../backends/cluster.ts'
import { MAX_NODE_FILES, NO_REGULAR_FILE } from '../../backends/node-files.ts'
import { messageOf } from '../../base/errors.ts'
import type { LogPlan } from './patterns.ts'
import type { LogReader } from './reader.ts'
import { LogScan } from './scan.ts'

/** The limit for the log files of each node, and for all files that it keeps. */
const MAX_MB = 256
const CHUNK_BYTES = 2 ** 20

type Source = Pick<RunningCluster, 'nodes' | 'helpers' | 'uptimeMs' | 'watchOutput' | 'readFiles'>

interface FileVisitor {
  /** Returns the function that gets the content, and then nothing at its end. */
  open(node: string, path: string): (chunk?: Buffer) => void
  onProblem(message: string): void
}

export class RunLogs {
  private readonly scan: LogScan
  private readonly readers = new Map<string, LogReader>()
  /** The named paths that some node has had. */
  private readonly found = new Set<string>()
  private readonly flush: (() => Promise<void>) | undefined

  /** Call it before the nodes have printed anything. */
  constructor(
    private readonly cluster: Source,
    private readonly plan: LogPlan,
    judgesAssertions: boolean,
    private readonly maxBytes = MAX_MB * 2 ** 20,
  ) {
    this.scan = new LogScan(plan, judgesAssertions)
    this.flush = cluster.watchOutput?.((node, text, atMs) =>
      this.readers.getOrInsertComputed(node, () => this.scan.open(node)).write(text, atMs),
    )
  }

  /** Also the helpers, and the spare nodes that have printed something. */
  get nodes(): readonly string[] {
    const { nodes, helpers = [] } = this.cluster
    return [...new Set([...[...nodes, ...helpers].map(({ name }) => name), ...this.readers.keys()])]
  }

  /** Reads the rest. Never throws. @param now returns the time of the history, ns */
  async finish(now: () => number): Promise<readonly LogObservation[]> {
    const { scan, plan, flush } = this
    if (flush === undefined && plan.failOn.length + plan.collect.length > 0 && plan.files.length === 0)
      scan.noteGap('schism does not get the output of these nodes')
    await flush?.().catch((error: unknown) => scan.noteGap(messageOf(error)))
    for (const reader of this.readers.values()) reader.end()
    await this.visitFiles(plan.files, { open: this.scanFile, onProblem: (message) => scan.noteGap(message) })
    const offsetNs = now() - this.cluster.uptimeMs() * 1e6
    return scan.list((atMs) => Math.max(0, Math.round(atMs * 1e6 + offsetNs)))
  }

  /** Takes a step that may delete log files of these nodes, such as a wipe, and scans those that it has deleted. */
  async acrossLoss(nodes: readonly string[], step: () => Promise<void>): Promise<void> {
    const before = await this.loadFiles(nodes)
    try {
      await step()
    } finally {
      const after = await this.loadFiles(nodes)
      for (const { node, path, content } of before) {
        const later = after.find((one) => one.node === node && one.path === path)
        if (later?.content.subarray(0, content.length).equals(content)) continue
        const write = this.scanFile(node, path)
        for (let at = 0; at < content.length; at += CHUNK_BYTES) write(content.subarray(at, at + CHUNK_BYTES))
        write()
      }
    }
  }

  /** Copies the named files to `folder/NODE/PATH`, without masks. Returns notes for the report. */
  async keepFiles(folder: string): Promise<readonly string[]> {
    const problems: string[] = []
    let count = 0
    const open: FileVisitor['open'] = (node, path) => {
      const own = join(folder, encodeURIComponent(node))
      const target = join(own, path)
      if (!isInside(own, target)) throw new Error(`${path} is no name for a file here`)
      mkdirSync(dirname(target), { recursive: true })
      writeFileSync(target, '')
      count++
      return (chunk) => chunk && appendFileSync(target, chunk)
    }
    rmSync(folder, { recursive: true, force: true })
    await this.visitFiles(this.plan.keep, { open, onProblem: (message) => problems.push(message) })
    const more = problems.length > 1 ? ` (and ${pluralize(problems.length - 1, 'more problem')})` : ''
    return [
      ...(count > 0 ? [`the run's folder has ${pluralize(count, 'file')} of the nodes in files/`] : []),
      ...(problems.length > 0 ? [`not all files were kept: ${problems[0]}${more}`] : []),
    ]
  }

  private readonly scanFile: FileVisitor['open'] = (node, path) => {
    const [reader, decoder] = [this.scan.open(node, path), new StringDecoder()]
    return (chunk) => (chunk === undefined ? reader.end() : reader.write(decoder.write(chunk)))
  }

  private async loadFiles(nodes: readonly string[]) {
    const files: { readonly node: string; readonly path: string; readonly chunks: Buffer[] }[] = []
    const open: FileVisitor['open'] = (node, path) => {
      const chunks: Buffer[] = []
      files.push({ node, path, chunks })
      return (chunk) => chunk && chunks.push(chunk)
    }
    await this.visitFiles(this.plan.files, { open, onProblem: (message) => this.scan.noteGap(message) }, nodes)
    return files.map(({ chunks, ...file }) => ({ ...file, content: Buffer.concat(chunks) }))
  }

  /** @param some the nodes to read, if not all */
  private async visitFiles(paths: readonly string[], visitor: FileVisitor, some?: readonly string[]): Promise<void> {
    const { readFiles } = this.cluster
    if (paths.length === 0) return
    if (readFiles === undefined) return visitor.onProblem(`this backend cannot read ${paths[0]} from a node`)
    for (const name of some ?? this.nodes) {
      const left = { bytes: this.maxBytes, files: MAX_NODE_FILES }
      for (const path of paths)
        try {
          if (await this.visitPath(name, path, left, visitor)) this.found.add(path)
        } catch (error) {
          this.found.add(path)
          visitor.onProblem(`${path} of ${name}: ${messageOf(error)}`)
        }
    }
    for (const path of some ? [] : new Set(paths).difference(this.found))
      visitor.onProblem(`no node has ${path}; name the folder of a file that may be absent`)
  }

  /** Returns whether the node has the path. @param left what remains of the node's limits; it is updated */
  private async visitPath(node: string, path: string, left: { bytes: number; files: number }, visitor: FileVisitor) {
    let exists = false
    for await (const file of this.cluster.readFiles!(node, path, Math.max(0, left.bytes))) {
      exists = true
      const found = posix.normalize(file.path)
      if (--left.files < 0) throw new Error(`the node has more than ${MAX_NODE_FILES} such files`)
      if (!`${found}/`.startsWith(`${path}/`)) throw new Error(`found ${found}, which lies outside`)
      if ('isFolder' in file) continue
      if ('problem' in file) {
        // Folders often have sockets, and links to the output, which is read anyway.
        if (found === path || file.problem !== NO_REGULAR_FILE)
          visitor.onProblem(`${found} of ${node}: ${file.problem}`)
        continue
      }
      const write = visitor.open(node, found)
      try {
        for await (const chunk of file.content) {
          const allowed = chunk.subarray(0, Math.max(0, left.bytes))
          for (let at = 0; at < allowed.length; at += CHUNK_BYTES) write(allowed.subarray(at, at + CHUNK_BYTES))
          left.bytes -= chunk.length
          if (left.bytes < 0) throw new Error(`the node's files have more than ${MAX_MB} MB, and ${found} is cut off`)
        }
      } finally {
        write()
      }
    }
    return exists
  }
}
