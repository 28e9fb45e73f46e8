/**
 * Reads a container's log in slices of time while the run goes on, because the engine keeps only its last 32 to 64 MB.
 */
import { EnvironmentError } from '../../base/errors.ts'
import { writeTimedLog } from '../shared/timed-log.ts'

/**
 * The engine drops unread lines only if it has stored 32 MB of later ones. It stores JSON, whose size is estimated
 * here.
 */
const SAFE_BYTES = 24 * 2 ** 20
const BYTES_PER_RECORD = 70

export class LogDrain {
  /** All lines before this time of the engine have been passed on; ms. */
  private doneMs = 0
  private hasGap = false

  /** @param stream returns the log with its timestamps, from a time of the engine on */
  constructor(
    private readonly node: string,
    private readonly stream: (sinceMs: number) => AsyncIterable<Buffer>,
    private readonly write: (text: string, engineMs: number | undefined) => void,
  ) {}

  /** Passes on the lines before a whole second of the engine, or none if it fails. */
  async readUntil(untilMs: number): Promise<void> {
    const pieces: [string, number | undefined][] = []
    let bytes = 0
    await writeTimedLog(this.stream(Math.max(0, this.doneMs - 1000)), (text, engineMs) => {
      if ((engineMs ?? 0) < this.doneMs) return
      bytes += Buffer.byteLength(JSON.stringify(text)) + BYTES_PER_RECORD
      if ((engineMs ?? 0) < untilMs) pieces.push([text, engineMs])
    })
    this.hasGap ||= bytes > SAFE_BYTES
    this.doneMs = Math.max(this.doneMs, untilMs)
    for (const [text, engineMs] of pieces) this.write(text, engineMs)
  }

  /** @throws EnvironmentError if lines may be missing */
  async finish(): Promise<void> {
    await this.readUntil(Number.POSITIVE_INFINITY)
    if (this.hasGap)
      throw new EnvironmentError(`${this.node} printed so fast that the engine may have dropped lines; let it log less`)
  }
}
