/** All that schism has done to a supervisor, so that a new supervisor can reach the same state (`supervisor/spin.c`). */

/** The commands of one `run`, and the digest with which it ended. */
export interface Batch {
  readonly commands: Buffer
  digest?: string
}

/** A change that schism makes to the sandbox's files itself. */
export type FileChange = () => void

export class Journal {
  private readonly entries: (Batch | FileChange)[] = []

  add(entry: Batch | FileChange): void {
    this.entries.push(entry)
  }

  /**
   * Repeats all entries but the unfinished last batch. Returns that batch, or undefined if a digest differs.
   * @param send runs batches in order, and returns their digests
   */
  async replay(
    send: (batches: readonly Batch[]) => Promise<readonly string[]>,
  ): Promise<Batch | undefined> {
    let batches: Batch[] = []
    const flush = async (): Promise<boolean> => {
      const sent = batches
      batches = []
      const digests = sent.length === 0 ? [] : await send(sent)
      return sent.every(({ digest }, index) => digest === digests[index])
    }
    for (const entry of this.entries.slice(0, -1))
      if (typeof entry !== 'function') batches.push(entry)
      else if (await flush()) entry()
      else return undefined
    return (await flush()) ? (this.entries.at(-1) as Batch) : undefined
  }
}
