/** Reads what nodes have printed, over all their restarts, also after a kill. */
import { createWriteStream } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { promisify } from 'node:util'
import { settleAll } from '../../promises.ts'
import { SEARCHED_LINES } from '../logged-error.ts'
import { attempt, type Engine } from './engine.ts'
import type { DockerNode } from './node.ts'

/** Writes `<node>.log` for each node. @param since leaves out what was printed before */
export const saveLogs = async (
  nodes: readonly DockerNode[],
  folder: string,
  since?: Date,
): Promise<void> => {
  await mkdir(folder, { recursive: true })
  await settleAll(
    nodes.map((node) =>
      attempt(`save the log of ${node.name}`, () =>
        pipeline(streamLog(node, since), createWriteStream(join(folder, `${node.name}.log`))),
      ),
    ),
  )
}

async function* streamLog(node: DockerNode, since: Date | undefined): AsyncGenerator<Buffer> {
  const query = { stdout: true, stderr: true, timestamps: true, since: Number(since ?? 0) / 1000 }
  for (const container of [...node.earlier, node.container]) {
    // dockerode streams only a log that is followed.
    const request = {
      method: 'GET',
      path: `/containers/${container}/logs?`,
      options: query,
      isStream: true,
      statusCodes: { 200: true, 404: 'no such container', 500: 'server error' },
    }
    const framed = await promisify(node.engine.modem.dial.bind(node.engine.modem))(request)
    let rest = Buffer.alloc(0)
    for await (const chunk of framed as AsyncIterable<Buffer>) {
      rest = Buffer.concat([rest, chunk])
      const end = findLastFrameEnd(rest)
      yield joinFrames(rest.subarray(0, end))
      rest = rest.subarray(end)
    }
  }
}

const findLastFrameEnd = (framed: Buffer): number => {
  for (let at = 0; ; ) {
    const end = at + 8 <= framed.length ? at + 8 + framed.readUInt32BE(at + 4) : Infinity
    if (end > framed.length) return at
    at = end
  }
}

/** The last lines that a node printed, without times. */
export const lastLines = async (node: DockerNode, lines: number): Promise<readonly string[]> => {
  const log = await readLog(node.engine, node, { tail: lines, timestamps: false })
  return log.toString('utf8').split('\n').filter(Boolean)
}

/** The last lines that a node has printed since a time, without times; enough to find an error in them. */
export const readOutput = async (node: DockerNode, since: Date): Promise<readonly string[]> => {
  const options = { tail: SEARCHED_LINES, timestamps: false, since: since.getTime() / 1000 }
  return (await readLog(node.engine, node, options)).toString('utf8').split('\n')
}

const readLog = (
  engine: Engine,
  { name, container }: Pick<DockerNode, 'name' | 'container'>,
  options: { readonly tail?: number; readonly timestamps?: boolean; readonly since?: number },
): Promise<Buffer> => {
  const all = { stdout: true, stderr: true, timestamps: true, follow: false as const }
  return attempt(`read the log of ${name}`, async () =>
    joinFrames(await engine.getContainer(container).logs({ ...all, ...options })),
  )
}

/**
 * The engine sends both outputs in frames: 8 bytes (stream, 3 zeros, length) and a payload. Returns all payloads in
 * their order; the last frame may be truncated.
 */
export const joinFrames = (framed: Buffer): Buffer => {
  const payloads: Buffer[] = []
  for (let at = 0; at + 8 <= framed.length; ) {
    const end = at + 8 + framed.readUInt32BE(at + 4)
    payloads.push(framed.subarray(at + 8, end))
    at = end
  }
  return Buffer.concat(payloads)
}
