/** What backends keep from one run of a search for the next, such as snapshots. */

export interface BackendCacheEntry {
  /** Whether the last run has failed because of what was kept. It must then run again without. */
  hasMisled: boolean
  close(): Promise<void>
}

export class BackendCache {
  private readonly kept = new Map<new () => BackendCacheEntry, BackendCacheEntry>()

  /** Returns the one instance of a class. */
  keep<T extends BackendCacheEntry>(Class: new () => T): T {
    return this.kept.getOrInsertComputed(Class, () => new Class()) as T
  }

  /** Whether the last run was misled. It says so once. */
  takeMisled(): boolean {
    const misleading = [...this.kept.values()].filter(({ hasMisled }) => hasMisled)
    for (const kept of misleading) kept.hasMisled = false
    return misleading.length > 0
  }

  async close(): Promise<void> {
    await Promise.all([...this.kept.values()].map((kept) => kept.close()))
  }
}
