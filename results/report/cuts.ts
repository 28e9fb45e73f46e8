/** Bounds the lists of a page, and remembers each cut, so that the panel of the list can say what it lacks. */
import { formatCount } from './text.ts'

/** Says that a list shows only its first items. Empty if it shows all. @param noun the plural of what they are */
export const describeCut = (shown: number, total: number, noun: string): string =>
  shown < total ? `Only the first ${formatCount(shown)} of ${formatCount(total)} ${noun} are shown.` : ''

export class Cuts {
  /** The sentences, by the `id` of their panel. */
  readonly byPanel: Record<string, readonly string[]> = {}

  /** Returns the first `max` items. @param noun the plural of what they are */
  keep<T>(items: readonly T[], max: number, noun: string, ...panels: readonly string[]): readonly T[] {
    if (items.length <= max) return items
    this.note(describeCut(max, items.length, noun), ...panels)
    return items.slice(0, max)
  }

  note(text: string, ...panels: readonly string[]): void {
    for (const panel of panels) this.byPanel[panel] = [...new Set([...(this.byPanel[panel] ?? []), text])]
  }
}
