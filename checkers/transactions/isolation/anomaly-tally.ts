/** Counts all anomalies by type, and keeps a description of the first few of each type. */
import type { Anomaly } from '../../core/checker.ts'

const DEFAULT_MAX_DESCRIBED = 10

export class AnomalyTally {
  readonly anomalies: Anomaly[] = []
  private readonly counts = new Map<string, number>()

  /** @param shown how many anomalies of each type get a description; the rest are only counted */
  constructor(private readonly shown = DEFAULT_MAX_DESCRIBED) {}

  add(type: string, describe: () => Omit<Anomaly, 'type'>): void {
    if (this.wants(type)) this.anomalies.push({ type, ...describe() })
    this.counts.set(type, this.of(type) + 1)
  }

  /** Whether the next anomaly of a type will be described. */
  wants(type: string): boolean {
    return this.of(type) < this.shown
  }

  of(type: string): number {
    return this.counts.get(type) ?? 0
  }

  /** The count of each type, in order of discovery. */
  get found(): ReadonlyMap<string, number> {
    return this.counts
  }
}
