/** Reads what a power failure has done to the unsynced changes. Odd fields of a history count as absent. */
import type { Episode } from '../../checkers/shared/fault-events.ts'

export interface SettledChangeView {
  readonly action: string
  readonly file: string
  readonly detail: string
  /** `kept`, `torn` or `lost`. */
  readonly fate: string
}

const toList = (value: unknown): readonly Record<string, unknown>[] => (Array.isArray(value) ? value.map(Object) : [])

/** Returns the nodes that have lost power. Their changes are known only if the plan has chosen the surviving ones. */
export const readPowerLosses = ({ done, evidence }: Episode) =>
  toList(Object(done).losses ?? Object(evidence?.details).losses).map(({ node, changes }) => ({
    node: String(node),
    changes: toList(changes).map(
      ({ action, file, detail, fate }): SettledChangeView => ({
        action: String(action),
        file: String(file),
        detail: String(detail),
        fate: String(fate),
      }),
    ),
  }))
