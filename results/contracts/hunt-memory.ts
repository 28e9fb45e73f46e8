/** The schemas of `results/runs/hunts/`, where a hunt keeps what it has covered. The files may come from a cache. */

import { z } from 'zod'
import { storedVersions } from './versions.ts'

const count = z.int().nonnegative()

/** How many failover times a hunt remembers. Older ones may come from another configuration. */
export const GUIDE_MEMORY_LENGTH = 100
/** No run lasts this long, s. Much larger numbers would overflow in the times of a schedule. */
const MAX_FAILOVER_S = 1e9

const guide = z.object({
  tried: z.record(z.string(), count).describe('how often each workload, option and round has been tried'),
  failoversS: z.array(z.number().max(MAX_FAILOVER_S)).max(GUIDE_MEMORY_LENGTH).describe('the last failover times'),
})

const chooserState = z.object({ nextSeed: count.max(2 ** 40), guide: guide.exactOptional() })
/** Where the choice of random runs and rounds continues. */
export type ChooserState = z.infer<typeof chooserState>

/** `NAME.json` holds for all builds. It only sets the order of a search. */
export const huntOrder = z.object({
  version: z.literal(storedVersions.huntOrder),
  name: z.string(),
  state: chooserState,
  generation: count.max(1e6).describe('how often the systematic search has begun'),
  tried: z.record(z.string(), count.max(1e6)).describe('digest of a place or a case → generation of its last try'),
})
export type HuntOrder = z.infer<typeof huntOrder>

/** The first entry of `NAME.runs`, which holds for one build. */
export const runLogHeader = z.object({
  build: z.string(),
  startDate: z.union([z.iso.date(), z.iso.datetime()]).exactOptional(),
  order: huntOrder.describe('as it was before the first run'),
})
export type RunLogHeader = z.infer<typeof runLogHeader>

const absence = z.object({
  covered: z.string().describe('what has been searched'),
  doubt: z.string().optional().describe('why that proves no fix'),
  lack: z.string().optional().describe('why it is no evidence either'),
})
/** The result of a search that has tested a finding, and has not seen its bug. */
export type Absence = z.infer<typeof absence>

/** `finding-DIGEST.json`, which holds for one build of the system and of schism. */
export const cleanSearch = z.object({ build: z.string(), absence })
