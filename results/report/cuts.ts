/** Bounds the lists of a page, and remembers each cut, so that the panel of the list can say what it lacks. */
import { formatCount } from './text.ts'

export class Cuts {
  /** The sentences, by the `id` of their panel. */
  readonly byPanel: Record<string, readonly string[]> = {}

  /** Returns the first `max` items. @param noun the plural of what they are */
  keep<T>(items: readonly T[], max: number, noun: string, ...panels: readonly string[]): readonly T[] {
    if (items.length <= max) return items
    const text = `Only the first ${formatCount(max)} of ${formatCount(items.length)} ${noun} are shown.`
    for (const panel of panels) this.byPanel[panel] = [...new Set([...(this.byPanel[panel] ?? []), text])]
    return items.slice(0, max)
  }
}
