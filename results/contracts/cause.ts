/** The schema of an anomaly's cause, in verdicts and findings. */
import { z } from 'zod'

const field = z.object({ path: z.string(), amount: z.enum(['too-much', 'too-little']).exactOptional() })

export const causeSchema = z
  .object({
    node: z.string().exactOptional().describe('service or role of the node that has failed'),
    signal: z.string().exactOptional(),
    exitCode: z.int().exactOptional(),
    place: z.string().exactOptional().describe('function in which a process has crashed'),
    message: z.string().exactOptional().describe('last error of the system, or message of its assertion'),
    actions: z.array(z.string()).readonly().exactOptional().describe('actions or kinds of operations that went wrong'),
    writes: z.int().nonnegative().exactOptional().describe('writes that the proof needs'),
    losses: z.array(z.string()).readonly().exactOptional().describe('changes of files that a power failure has lost'),
    fields: z.array(field).readonly().exactOptional().describe('wrong parts of the answers'),
  })
  .describe('what tells this bug from others of the same rule')
