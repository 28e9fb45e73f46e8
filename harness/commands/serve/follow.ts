/**
 * Tails the histories of runs in progress, and reports progress until there is a verdict. Pages that watch the same run
 * share one reader. A run without watchers is not read.
 */
import { existsSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { join } from 'node:path'
import type { HistoryEvent } from '../../../checkers/core/history/history.ts'
import type { RunRow } from '../../../results/archive/row.ts'
import { files } from '../../../results/store.ts'
import { wallTime } from '../../base/clock.ts'
import { isRunLive } from '../../base/heartbeat.ts'
import { type Progress, ProgressCounter } from './progress.ts'
import { readCurrentRow } from './rows.ts'

export interface RunProgress extends Progress {
  /** Seconds since the history last grew. */
  readonly quietS: number
  /** Events that could not be read. */
  readonly damaged: number
  /** Present once there is a verdict, or the run was killed; no more progress follows. */
  readonly ended?: RunRow
}

export type ProgressListener = (progress: RunProgress) => void

const REPORT_MS = 500
const CHUNK_BYTES = 1 << 20
/** An event with a longer line is dropped. */
const MAX_LINE_BYTES = 64 << 20

export class HistoryFollowers {
  private readonly followers = new Map<string, Follower>()

  /** Reports the progress of the run in a folder until there is a verdict or the returned function is called. */
  watch(folder: string, watcher: ProgressListener): () => void {
    const follower = this.followers.getOrInsertComputed(folder, () => new Follower(folder))
    follower.watchers.add(watcher)
    follower.start()
    return () => {
      follower.watchers.delete(watcher)
      if (follower.watchers.size > 0) return
      follower.stop()
      this.followers.delete(folder)
    }
  }

  close(): void {
    for (const follower of this.followers.values()) follower.stop()
    this.followers.clear()
  }
}

class Follower {
  readonly watchers = new Set<ProgressListener>()
  private readonly counter = new ProgressCounter()
  private file: FileHandle | undefined
  private timer: NodeJS.Timeout | undefined
  private isRunning = false
  private offset = 0
  /** The beginning of a line that is not complete yet. */
  private rest: Buffer = Buffer.alloc(0)
  private grewMs = wallTime().getTime()
  private damaged = 0

  constructor(private readonly folder: string) {}

  start(): void {
    if (this.isRunning) return
    this.isRunning = true
    void this.report()
  }

  stop(): void {
    this.isRunning = false
    clearTimeout(this.timer)
    void this.file?.close().catch(() => {})
    this.file = undefined
  }

  private async report(): Promise<void> {
    // Look for the end before reading events, so that the last report covers the whole history.
    const hasEnded = !isRunLive(this.folder) || existsSync(join(this.folder, files.verdict))
    await this.readNewEvents().catch(() => {
      this.damaged++
    })
    // The follower may have been stopped while it was opening the file.
    if (!this.isRunning) return this.stop()
    const progress: RunProgress = {
      ...this.counter.progress,
      quietS: Math.max(0, Math.round((wallTime().getTime() - this.grewMs) / 1000)),
      damaged: this.damaged,
      ...(hasEnded ? { ended: readCurrentRow(this.folder) } : {}),
    }
    for (const watcher of this.watchers) watcher(progress)
    if (hasEnded) this.stop()
    else this.timer = setTimeout(() => void this.report(), REPORT_MS)
  }

  private async readNewEvents(): Promise<void> {
    const path = join(this.folder, files.history)
    if (this.file === undefined && !existsSync(path)) return
    this.file ??= await open(path, 'r')
    this.grewMs = (await this.file.stat()).mtimeMs
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES)
    while (this.isRunning) {
      const { bytesRead } = await this.file.read(chunk, 0, CHUNK_BYTES, this.offset)
      if (bytesRead === 0) return
      this.offset += bytesRead
      this.addLines(Buffer.concat([this.rest, chunk.subarray(0, bytesRead)]))
    }
  }

  private addLines(bytes: Buffer): void {
    const end = bytes.lastIndexOf('\n') + 1
    this.rest = bytes.length - end > MAX_LINE_BYTES ? Buffer.alloc(0) : bytes.subarray(end)
    for (const line of bytes.toString('utf8', 0, end).split('\n')) {
      if (line === '') continue
      try {
        this.counter.add(JSON.parse(line) as HistoryEvent)
      } catch {
        this.damaged++
      }
    }
  }
}
