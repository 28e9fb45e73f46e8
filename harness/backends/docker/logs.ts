/** Reads the output of nodes, across restarts and kills. */

import { createWriteStream } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { promisify } from 'node:util'
import { locateLog } from '../../../results/store.ts'
import { monotonicMs, wallTime } from '../../base/clock.ts'
import { settleAll } from '../../base/promises.ts'
import { findNode } from '../cluster.ts'
import type { LogAccess } from '../node-files.ts'
import { callEngine, type Engine } from '../shared/engine/engine.ts'
import { joinFrames, splitFrames } from '../shared/engine/frames.ts'
import { SEARCHED_LINES } from '../shared/logged-error.ts'
import { readTarFiles } from '../shared/tar-files.ts'
import { toEngineTime } from './engine-time.ts'
import { LogDrain } from './log-drain.ts'
import type { DockerNode } from './node.ts'
import { isPodman } from './podman.ts'

/** Writes `<node>.log` for each node. @param since if given, lines from before this time are omitted */
export const saveLogs = async (nodes: readonly DockerNode[], folder: string, since?: Date): Promise<void> => {
  await mkdir(folder, { recursive: true })
  await settleAll(
    nodes.map((node) =>
      callEngine(`save the log of ${node.name}`, () =>
        pipeline(streamLog(node, since), createWriteStream(locateLog(folder, node.name))),
      ),
    ),
  )
}

/** How often the logs are read during a run, and how long the engine may take to store a line; ms. */
const DRAIN_MS = 10_000
const STORE_MS = 2000

const watchOutput = (
  nodes: readonly DockerNode[],
  since: Date | undefined,
  write: (node: string, text: string, atMs?: number) => void,
): (() => Promise<void>) => {
  const drains = nodes.map((node) => {
    write(node.name, '')
    let offsetMs = 0
    const stream = (sinceMs: number) => streamLog(node, since, sinceMs)
    const drain = new LogDrain(node.name, stream, (text, engineMs) =>
      write(node.name, text, engineMs && engineMs + offsetMs),
    )
    return (isLast: boolean) =>
      callEngine(`read the log of ${node.name}`, async () => {
        // Both clocks are read at once, because the conversion may have to ask the engine.
        const uptimeMs = monotonicMs()
        const engineMs = (await toEngineTime(node.engine, wallTime())).getTime()
        offsetMs = uptimeMs - engineMs
        await (isLast ? drain.finish() : drain.readUntil(Math.floor((engineMs - STORE_MS) / 1000) * 1000))
      })
  })
  let reading: Promise<unknown> | undefined
  // After a failure, the next attempt gets the same lines.
  const readAll = () => Promise.allSettled(drains.map((read) => read(false))).then(() => (reading = undefined))
  const timer = setInterval(() => (reading ??= readAll()), DRAIN_MS).unref()
  return async () => {
    clearInterval(timer)
    await reading
    await settleAll(drains.map((read) => read(true)))
  }
}

/** @param since returns the time before which lines belong to an earlier run */
export const createLogAccess = (nodes: readonly DockerNode[], since: () => Date | undefined): LogAccess => ({
  watchOutput: (write) => watchOutput(nodes, since(), write),
  // The engine resolves the path inside the container, and follows no link below it.
  async *readFiles(name, path) {
    const { engine, container } = findNode(nodes, name)
    const archive = await callEngine(`copy ${path}`, () => engine.getContainer(container).getArchive({ path }), [404])
    if (archive !== undefined) yield* readTarFiles(archive as AsyncIterable<Buffer>, path)
  },
})

/** dockerode streams a log only with `follow`. Otherwise it parses a log without frames if that happens to be JSON. */
const requestLog = ({ modem }: Engine, container: string, options: object) =>
  promisify(modem.dial.bind(modem))({
    method: 'GET',
    path: `/containers/${container}/logs?`,
    options,
    isStream: true,
    statusCodes: { 200: true, 404: 'no such container', 500: 'server error' },
  }) as Promise<AsyncIterable<Buffer>>

async function* streamLog(node: DockerNode, since: Date | undefined, engineMs = 0): AsyncGenerator<Buffer> {
  const from = Math.max(await toSeconds(node, since ?? new Date(0)), engineMs / 1000)
  const query = { stdout: true, stderr: true, timestamps: true, since: from }
  for (const container of [...node.earlier, node.container]) {
    const decode = createLogDecoder(node)
    for await (const chunk of await requestLog(node.engine, container, query)) yield decode(chunk)
  }
}

/** A terminal puts a carriage return before each line feed. */
const withoutReturns = (output: Buffer): Buffer => Buffer.from(output.filter((byte) => byte !== 0x0d))

/**
 * Returns a function that turns the chunks of a log with timestamps into its lines. It must see all chunks, in order.
 */
export const createLogDecoder = ({ hasTerminal }: Pick<DockerNode, 'hasTerminal'>): ((chunk: Buffer) => Buffer) => {
  if (hasTerminal) return withoutReturns
  const withoutInnerTime = createTimestampStripper()
  let rest = Buffer.alloc(0)
  return (chunk) => {
    const framed = Buffer.concat([rest, chunk])
    const end = findLastFrameEnd(framed)
    rest = framed.subarray(end)
    return Buffer.concat(splitFrames(framed.subarray(0, end)).map(withoutInnerTime))
  }
}

/**
 * Each log frame starts with a timestamp. Podman sends one frame per write, so a line that was written in pieces, such
 * as a Go panic, would have timestamps in the middle. The returned function strips those. It must see all frames, in
 * order.
 */
const createTimestampStripper = (): ((payload: Buffer) => Buffer) => {
  let isInLine = false
  return (payload) => {
    const kept = isInLine ? payload.subarray(payload.indexOf(' ') + 1) : payload
    isInLine = payload.at(-1) !== 0x0a
    return kept
  }
}

const findLastFrameEnd = (framed: Buffer): number => {
  for (let at = 0; ;) {
    const end = at + 8 <= framed.length ? at + 8 + framed.readUInt32BE(at + 4) : Infinity
    if (end > framed.length) return at
    at = end
  }
}

/** The last lines that a node printed, without timestamps. */
export const readLastLines = async (node: DockerNode, lines: number): Promise<readonly string[]> => {
  const log = await readLog(node.engine, node, { tail: lines, timestamps: false })
  return log.toString('utf8').split('\n').filter(Boolean)
}

/** The last `SEARCHED_LINES` lines that a node has printed since the given time, without timestamps. */
export const readOutput = async (node: DockerNode, since: Date): Promise<readonly string[]> => {
  const options = { tail: SEARCHED_LINES, timestamps: false, since: await toSeconds(node, since) }
  return (await readLog(node.engine, node, options)).toString('utf8').split('\n')
}

const toSeconds = async ({ engine }: DockerNode, time: Date): Promise<number> =>
  (await toEngineTime(engine, time)).getTime() / 1000

const readLog = async (
  engine: Engine,
  { name, container, hasTerminal }: DockerNode,
  { tail, ...options }: { readonly tail: number; readonly timestamps: boolean; readonly since?: number },
): Promise<Buffer> => {
  const all = { stdout: true, stderr: true, ...options }
  // On Podman, fetch the whole log: with `tail`, it returns the pieces of a line in reverse order.
  const query = (await isPodman(engine)) ? all : { ...all, tail }
  const log = await callEngine(`read the log of ${name}`, async () =>
    buffer(await requestLog(engine, container, query)),
  )
  return keepLastLines(hasTerminal ? withoutReturns(log) : joinFrames(log), tail)
}

const keepLastLines = (log: Buffer, lines: number): Buffer => {
  let end = log.length - 1
  for (let kept = 0; kept < lines; kept++) {
    end = end > 0 ? log.lastIndexOf('\n', end - 1) : -1
    if (end < 0) return log
  }
  return log.subarray(end + 1)
}
