/** Shares cores among jobs, in the order in which the jobs arrive. */

export class CoreSemaphore {
  private readonly waiting: { readonly count: number; readonly start: () => void }[] = []

  constructor(private free: number) {}

  /** Runs `work` as soon as `count` slots are free and no earlier work is waiting. */
  async use<T>(count: number, work: () => Promise<T>): Promise<T> {
    await new Promise<void>((start) => {
      this.waiting.push({ count, start })
      this.startNext()
    })
    try {
      return await work()
    } finally {
      this.free += count
      this.startNext()
    }
  }

  private startNext(): void {
    while (this.waiting[0] !== undefined && this.waiting[0].count <= this.free) {
      const { count, start } = this.waiting.shift()!
      this.free -= count
      start()
    }
  }
}
