/**
 * Keeps what the nodes of a run send to each other and what they do to their disks. It saves that as lines of
 * the message log, and as a file for Wireshark.
 */

import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { codeOf } from '../../../../checkers/core/js-values.ts'
import { MESSAGE_LOG, PCAP_FILE } from '../../../../results/report/message-lines.ts'
import { addToken, listSecrets } from '../../../base/secrets.ts'
import { workerPool } from '../../../base/worker-pool.ts'
import type { RunningCluster } from '../../cluster.ts'
import { formatMessageLine } from '../../shared/message-log.ts'
import type { EventFields } from '../protocol.ts'
import type { Supervisor } from '../supervisor.ts'
import type { DecodedTraffic, DecodingTask } from './decode-worker.ts'
import { createTextFilter, maskBytes, trimMasks } from './masking.ts'
import type { Packet } from './packet.ts'
import { toPrintableText } from './readable.ts'

type DiskCall = EventFields<'disk_call'> & { readonly at: number }

/** The capture ends at this size, so that a long run cannot fill schism's memory. */
const MAX_BYTES = 2 ** 27
/** About what the objects of one event take. */
const EVENT_BYTES = 300

/** The memory for decoding. The text of a short packet can be long, because it repeats a prepared statement. */
const DECODE_BYTES = { least: 2 ** 27, perCapturedByte: 30 }
/** Enough for a full capture on a busy host. */
const DECODE_MS = 120_000

const describeDiskCall = ({ action, file, detail, bytes }: DiskCall, filter = (all: Buffer) => all): string => {
  const name = file || (action === 'sync' ? 'all files' : 'the data folder')
  if (action !== 'write') return `${action} ${name}${detail && ` to ${detail}`}`
  const whole = toPrintableText(filter(maskBytes(bytes)), '')
  // The last word of a write that was cut off may be the start of a secret.
  const isCut = bytes.length < Number.parseInt(detail, 10)
  const content = isCut ? `${whole.replace(/[^\s"',]*$/, '')}…` : whole
  return `write ${name}, ${detail}${content && `: ${content}`}`
}

export class Capture {
  private readonly packets: Packet[] = []
  private readonly diskCalls: DiskCall[] = []
  private bytes = 0
  private fullAt: number | undefined

  constructor(private readonly supervisor: Pick<Supervisor, 'send' | 'listen' | 'startDate'>) {
    supervisor.send('capture_packets', {})
    supervisor.listen('packet', (packet, at) => this.keep(this.packets, { ...packet, at }))
    supervisor.listen('disk_call', (call, at) => this.keep(this.diskCalls, { ...call, at }))
  }

  /** Captures the disk of the node with this index from now on. The node must have one (`add_disk`). */
  addDisk(node: number): void {
    this.supervisor.send('capture_disk', { node })
  }

  /** Lets the cluster save the capture. @param names the nodes in the order of their indexes */
  attach(cluster: RunningCluster, names: readonly string[]): RunningCluster {
    return { ...cluster, saveTraffic: (folder, visible) => this.save(folder, names, visible) }
  }

  private keep<T extends Packet | DiskCall>(list: T[], event: T): void {
    this.bytes += EVENT_BYTES + event.bytes.length
    if (this.bytes > MAX_BYTES) this.fullAt ??= event.at
    // The bytes are a view of a whole batch, which must not stay in memory.
    else list.push({ ...event, bytes: Buffer.from(event.bytes) })
  }

  private async save(folder: string, names: readonly string[], visible?: readonly string[]): Promise<void> {
    await mkdir(folder, { recursive: true })
    const { described = [], pcap, failure, tokens = [] } = await this.decode(visible)
    for (const token of tokens) addToken(token)
    const path = join(folder, MESSAGE_LOG)
    // schism routes the messages of a Maelstrom program itself, and has already logged them.
    const routed = existsSync(path) ? (await readFile(path, 'utf8')).split(/(?<=\n)/) : []
    const filter = visible && createTextFilter(visible)
    const lines = [
      ...routed,
      ...described.map(({ packet, text }) => formatPacket(packet, text, names)),
      ...this.diskCalls.map((call) =>
        formatMessageLine(call.at, `${names[call.node]} : disk ${describeDiskCall(call, filter)}`),
      ),
      ...(failure === undefined ? [] : [formatMessageLine(0, `schism : note ${failure}`)]),
      ...(this.fullAt === undefined
        ? []
        : [formatMessageLine(this.fullAt, 'schism : note the capture is full and ends here')]),
    ]
    const timed = lines.map((line) => ({ line, seconds: Number.parseFloat(line) }))
    timed.sort((a, b) => a.seconds - b.seconds)
    await writeFile(path, trimMasks(timed.map(({ line }) => line).join('')))
    if (pcap !== undefined) await writeFile(join(folder, PCAP_FILE), pcap)
  }

  /** Traffic that could not be decoded is left out, because some secrets are found only by decoding. */
  private async decode(visible?: readonly string[]): Promise<Partial<DecodedTraffic> & { readonly failure?: string }> {
    if (this.packets.length === 0) return {}
    const file = new URL('./decode-worker.js', import.meta.url)
    const captured = Math.min(this.bytes, MAX_BYTES)
    const memoryBytes = DECODE_BYTES.least + DECODE_BYTES.perCapturedByte * captured
    const pool = workerPool<DecodingTask, DecodedTraffic>(file, { threads: 1, memoryBytes })
    const signal = AbortSignal.timeout(DECODE_MS)
    const startS = this.supervisor.startDate.getTime() / 1000
    try {
      return await pool.run({ captured: this.packets, secrets: listSecrets(), startS, visible }, { signal })
    } catch (error) {
      const isOutOfMemory = codeOf(error) === 'ERR_WORKER_OUT_OF_MEMORY'
      if (!isOutOfMemory && !signal.aborted) throw error
      const limit = isOutOfMemory ? 'memory' : 'time'
      return { failure: `the packets are left out, because decoding them took too much ${limit}` }
    } finally {
      await pool.destroy()
    }
  }
}

/** A lost packet is listed at the time at which it was sent, because TCP may give it up only minutes later. */
const formatPacket = (packet: Omit<Packet, 'bytes'>, text: string, names: readonly string[]): string => {
  const { connection, isFromOpener, from, to, at, sentAt, loss, slices } = packet
  const parts = slices && ` in slices of ${slices.replaceAll(' ', ' + ')} bytes`
  const fate = loss || `${((at - sentAt) / 1e6).toFixed(3)} ms${parts}`
  const way = `${names[from]} ${loss ? '-x' : '->'} ${names[to]}`
  const details = connection === 0 ? fate : `${fate}, #${connection}${isFromOpener ? '' : ' back'}`
  return formatMessageLine(loss ? sentAt : at, `${way} (${details}) ${text}`)
}
