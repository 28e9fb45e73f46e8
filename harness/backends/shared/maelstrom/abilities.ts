/** What faults can do to a Maelstrom program on every backend. */
import { type Ability, CARRIER_ABILITIES } from '../../../plugin/capabilities/abilities.ts'

/** schism delivers the program's messages, and starts its processes. */
export const processAbilities: readonly Ability[] = [...CARRIER_ABILITIES, 'rate', 'processes', 'freezer']
