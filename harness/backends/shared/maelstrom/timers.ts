/** Runs callbacks strictly in deadline order. Node does not guarantee the order of timers with different delays. */
import { EventQueue, type QueueEntry } from '../simulated/queue.ts'
import type { ProgramHost } from './host.ts'

export class Timers {
  /** The number of pending callbacks. */
  size = 0
  private readonly queue = new EventQueue<QueueEntry & { readonly callback: () => void }>()
  private orders = 0
  private alarmAt = Number.POSITIVE_INFINITY
  private disarm = (): void => {}

  /** @param onDue called with the lateness of each callback, in ns */
  constructor(
    private readonly host: Pick<ProgramHost, 'clock' | 'setAlarm'>,
    private readonly onDue: (lateNs: number) => void,
  ) {}

  now(): number {
    return this.host.clock.now()
  }

  /** Schedules a callback for time `at`, in ns. It may run up to a millisecond late. */
  at(at: number, callback: () => void): void {
    this.queue.push({ at, order: this.orders++, heapIndex: -1, callback })
    this.size++
    this.arm(at)
  }

  /** Runs no more callbacks. */
  close(): void {
    this.disarm()
    this.alarmAt = Number.NEGATIVE_INFINITY
  }

  private arm(at: number): void {
    if (at >= this.alarmAt) return
    this.disarm()
    this.alarmAt = at
    this.disarm = this.host.setAlarm(at - this.now(), this.runDue)
  }

  private readonly runDue = (): void => {
    this.alarmAt = Number.POSITIVE_INFINITY
    const now = this.now()
    for (let next = this.queue.pop(); next !== undefined; next = this.queue.pop()) {
      if (next.at > now) {
        this.queue.push(next)
        this.arm(next.at)
        return
      }
      this.size--
      this.onDue(this.now() - next.at)
      next.callback()
    }
  }
}
