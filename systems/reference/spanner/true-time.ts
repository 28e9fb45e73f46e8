/**
 * TrueTime (Corbett and others, "Spanner", OSDI 2012, section 3) returns an interval that is guaranteed to contain the
 * absolute time. The interval starts from the bounds last received from the time masters (time-daemon.ts), advanced by
 * the monotonic clock and widened by its worst-case drift. It is then stretched to include the wall clock, which may be
 * wrong, so the uncertainty is measured rather than assumed. For example, bounds of [1000, 1010] and a wall clock that
 * has jumped to 1040 give [1000, 1040].
 *
 * A server never uses a time beyond a limit that it has synced to disk. If all servers lose the time at once, the new
 * timeline starts after all these limits.
 */
import type { World } from '../../../harness/index.ts'

/** Bounds for the absolute time, ms. */
export interface Interval {
  readonly earliest: number
  readonly latest: number
}

export interface TimeOptions {
  /** TrueTime counts as unavailable while its interval is wider than this, ms. */
  readonly maxUncertaintyMs: number
  /** The constant uncertainty that seeded bug SP2 assumes, ms. */
  readonly assumedMs?: number
}

/** The largest drift of a monotonic clock: 200 parts per million (section 3). */
const DRIFT = 200e-6
/**
 * Whenever the time comes within `MIN_LIMIT_MS` of the limit on disk, the limit is moved to this far ahead of the time,
 * ms.
 */
const LIMIT_MS = 1000
const MIN_LIMIT_MS = 500

export class TrueTime {
  /** The latest bounds, and when they were received, by the monotonic clock. */
  private lastBounds: (Interval & { readonly at: number }) | undefined
  /** The offset that is added to the wall clock, ms. */
  private correction = 0
  private safeLimit: number
  private wantedLimit: number
  /** How often this server has had to discard its bounds since it started. */
  losses = 0

  constructor(
    private readonly world: World,
    private readonly options: TimeOptions,
  ) {
    this.safeLimit = (world.storage.get('time-limit') as number | undefined) ?? 0
    this.wantedLimit = this.safeLimit
  }

  /** TT.now(); undefined while the server does not know the time well enough. */
  now(): Interval | undefined {
    const interval = this.read()
    if (interval === undefined) return undefined
    const { earliest, latest } = interval
    if (latest - earliest > this.options.maxUncertaintyMs) return undefined
    this.reserve(latest)
    return latest < this.safeLimit ? interval : undefined
  }

  /** TT.after(t): true when t has certainly passed. */
  after(t: number): boolean {
    const now = this.now()
    return now !== undefined && now.earliest > t
  }

  /** TT.before(t): true when t has certainly not arrived. */
  before(t: number): boolean {
    const now = this.now()
    return now !== undefined && now.latest < t
  }

  /**
   * Returns the bounds from the time masters, advanced to now. Bounds that have grown too wide are discarded, so that a
   * new timeline can start once no server has usable bounds.
   */
  bounds(): Interval | undefined {
    if (this.lastBounds === undefined) return undefined
    const { at } = this.lastBounds
    const passed = this.world.steady() - at
    const earliest = this.lastBounds.earliest + passed * (1 - DRIFT)
    const latest = this.lastBounds.latest + passed * (1 + DRIFT)
    if (latest - earliest <= this.options.maxUncertaintyMs) return { earliest, latest }
    this.discardBounds()
    return undefined
  }

  /** This server never uses a time beyond this limit. */
  get limit(): number {
    return this.wantedLimit
  }

  /** Intersects this server's bounds with another server's, allowing for the time since the poll was sent. */
  learn({ earliest, latest }: Interval, askedMsAgo: number): void {
    const own = this.bounds()
    const latestNow = latest + askedMsAgo * (1 + DRIFT)
    const common = {
      earliest: Math.max(earliest, own?.earliest ?? earliest),
      latest: Math.min(latestNow, own?.latest ?? latestNow),
    }
    // Discard the bounds if the two intervals are disjoint: one of them is wrong, and there is no way to tell which.
    if (common.earliest > common.latest) this.discardBounds()
    else this.setBounds(common)
  }

  /** Starts a new timeline at `time`, defined by this server's monotonic clock. */
  startTimeline(time: number): void {
    this.setBounds({ earliest: time, latest: time })
  }

  private discardBounds(): void {
    this.lastBounds = undefined
    this.losses++
  }

  private setBounds(lastBounds: Interval): void {
    this.lastBounds = { ...lastBounds, at: this.world.steady() }
    this.correction = (lastBounds.earliest + lastBounds.latest) / 2 - this.world.now()
    this.reserve(lastBounds.latest)
  }

  private read(): Interval | undefined {
    const bounds = this.bounds()
    const wallClock = this.world.now() + this.correction
    const { assumedMs } = this.options
    if (bounds === undefined) return undefined
    if (assumedMs !== undefined) return { earliest: wallClock - assumedMs, latest: wallClock + assumedMs }
    return {
      earliest: Math.min(bounds.earliest, wallClock),
      latest: Math.max(bounds.latest, wallClock),
    }
  }

  /** Raises the time limit on disk if `time` is within `MIN_LIMIT_MS` of it. */
  private reserve(time: number): void {
    if (time + MIN_LIMIT_MS <= this.wantedLimit) return
    const limit = time + LIMIT_MS
    this.wantedLimit = limit
    this.world.storage.put('time-limit', limit)
    this.world.storage.sync(() => {
      this.safeLimit = Math.max(this.safeLimit, limit)
    })
  }
}
