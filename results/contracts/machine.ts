/**
 * The machine on which a run on virtual time repeats exactly. Programs choose their code by the processor and the
 * kernel.
 */

/** The fields of a run's `environment` that describe it, each with its label. */
const LABELS = { platform: '', processor: '', kernel: 'Linux ', node: 'Node ', memory: '', path: 'PATH=' } as const

/** Older runs lack some fields. `memory` is what the nodes saw, and `path` that of a program or of a user's clients. */
export type Machine = { readonly [Field in keyof typeof LABELS]?: string }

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
