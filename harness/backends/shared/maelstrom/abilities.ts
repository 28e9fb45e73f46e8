/** What faults can do to a Maelstrom program on every backend. */
import type { Ability } from '../../../plugin/capabilities/abilities.ts'

/** schism delivers the program's messages, and starts its processes. */
export const processAbilities: readonly Ability[] = [
  'partition',
  'hold',
  'loss',
  'delay',
  'duplicate',
  'reorder',
  'rate',
  'processes',
  'freezer',
]
