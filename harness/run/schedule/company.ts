/** Knows which episodes act at the same time, so that a step which another fault has spoiled can be repeated alone. */
export class Company {
  /** The episodes that are being injected, are in place, or are being healed, and whether each has met another. */
  private readonly present = new Map<number, boolean>()
  private emptied = Promise.withResolvers<void>()

  enter(episode: number): void {
    const hasMet = this.present.size > 0
    for (const other of this.present.keys()) this.present.set(other, true)
    this.present.set(episode, hasMet)
  }

  leave(episode: number): void {
    if (!this.present.delete(episode) || this.present.size > 0) return
    this.emptied.resolve()
    this.emptied = Promise.withResolvers()
  }

  hasMetOthers(episode: number): boolean {
    return this.present.get(episode) === true
  }

  /** Waits until the episode is alone. It is absent meanwhile, so that two episodes never wait for each other. */
  async awaitSolitude(episode: number): Promise<void> {
    this.leave(episode)
    while (this.present.size > 0) await this.emptied.promise
    this.enter(episode)
  }
}
