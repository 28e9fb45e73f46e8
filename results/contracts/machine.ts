/**
 * The machine on which a run on virtual time repeats exactly. Programs choose their code by the processor and the
 * kernel.
 */
import { z } from 'zod'

/** A subset of a run's `environment`. Older runs lack some fields. */
export const machine = z.object({
  platform: z.string().exactOptional().describe('such as linux/x64'),
  processor: z.string().exactOptional().describe("the processor's model"),
  kernel: z.string().exactOptional(),
  node: z.string().exactOptional().describe('the version of Node that ran the clients'),
  memory: z.string().exactOptional().describe('what the nodes of a real system saw'),
  path: z.string().exactOptional().describe("the PATH of a program, or of the user's own clients"),
})
export type Machine = z.infer<typeof machine>

const LABELS = {
  platform: '',
  processor: '',
  kernel: 'Linux ',
  node: 'Node ',
  memory: '',
  path: 'PATH=',
} as const
const FIELDS = Object.keys(LABELS) as readonly (keyof Machine)[]

/** @example describeMachine({ platform: 'linux/arm64', kernel: '6.10.14' }) // 'linux/arm64, Linux 6.10.14' */
export const describeMachine = (one: Machine, fields = FIELDS): string =>
  fields.flatMap((field) => (one[field] ? [LABELS[field] + one[field]] : [])).join(', ')

/** Says how the machine of a replay differs from the recorded one; undefined if it does not. */
export const compareMachines = (recorded: Machine, current: Machine): string | undefined => {
  const changed = FIELDS.filter((field) => recorded[field] && recorded[field] !== current[field])
  if (changed.length === 0) return undefined
  return `recorded on ${describeMachine(recorded, changed)}, but replayed on ${describeMachine(current, changed)}`
}
