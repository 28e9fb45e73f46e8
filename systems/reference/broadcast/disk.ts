/**
 * Group commit: each write calls back when it is durable. Only one sync is in flight at a time, and it covers all
 * earlier writes. Callbacks therefore run in write order, so a node processes items in the same order live and when it
 * replays its log.
 */
import type { Storage } from '../../../harness/index.ts'

export class GroupCommitDisk {
  private waiting: (() => void)[] = []
  private isSyncing = false

  constructor(readonly storage: Storage) {}

  append(log: string, record: unknown, then: () => void): void {
    this.storage.append(log, record)
    this.sync(then)
  }

  put(name: string, value: unknown, then: () => void): void {
    this.storage.put(name, value)
    this.sync(then)
  }

  /** Calls back when everything written so far is durable. */
  sync(then: () => void): void {
    this.waiting.push(then)
    if (!this.isSyncing) this.startSync()
  }

  private startSync(): void {
    const covered = this.waiting
    this.waiting = []
    this.isSyncing = true
    this.storage.sync(() => {
      for (const then of covered) then()
      this.isSyncing = false
      if (this.waiting.length > 0) this.startSync()
    })
  }
}
