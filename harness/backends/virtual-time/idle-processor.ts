/**
 * A supervisor chooses its processor when it starts (`supervisor/main.c`), and cannot know which of the others will be
 * busy later. So each restore offers it a processor that has been idle.
 */
import { readFileSync } from 'node:fs'
import { monotonicMs } from '../../base/clock.ts'
import { collectErrorMessages } from '../../base/errors.ts'

/** The kernel counts in ticks of 10 ms, so shorter intervals say little. */
const INTERVAL_MS = 500
const TICK_MS = 10
/** The load is uneven if the idle times of two processors differ by this share of the time. */
const UNEVEN_SHARE = 0.25

/** Parses a list such as `0-2,5`. */
const parseList = (list: string): readonly number[] =>
  list.split(',').flatMap((range) => {
    const [first, last = first] = range.split('-').map(Number) as [number, number?]
    return Array.from({ length: last - first + 1 }, (_, nth) => first + nth)
  })

export class IdleProcessors {
  private last = { atMs: -Infinity, idleTicks: new Map<number, number>() }

  constructor(
    private readonly read = (path: string): string => readFileSync(path, 'utf8'),
    private readonly nowMs = monotonicMs,
  ) {}

  /** The allowed processor that was idle for longest since the last look; or -1 if the load was even. */
  find(): number {
    const { last } = this
    const atMs = this.nowMs()
    if (atMs - last.atMs < INTERVAL_MS) return -1
    const idleTicks = new Map<number, number>()
    this.last = { atMs, idleTicks }
    // Some sandboxes lack these files.
    collectErrorMessages(() => {
      const allowed = parseList(/^Cpus_allowed_list:\s*(\S+)/m.exec(this.read('/proc/self/status'))![1]!)
      for (const [, processor, ticks] of this.read('/proc/stat').matchAll(/^cpu(\d+)(?: \d+){3} (\d+)/gm))
        if (allowed.includes(Number(processor))) idleTicks.set(Number(processor), Number(ticks))
    })
    const idleMs = [...idleTicks].map(([one, ticks]) => TICK_MS * (ticks - (last.idleTicks.get(one) ?? ticks)))
    const most = Math.max(...idleMs)
    const isUneven = most - Math.min(...idleMs) > UNEVEN_SHARE * (atMs - last.atMs)
    return isUneven ? [...idleTicks.keys()][idleMs.indexOf(most)]! : -1
  }
}
