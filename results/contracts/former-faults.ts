/**
 * The part of the migration that needs the catalog: the names of faults in stored plans, runs and findings. A plan has
 * no version, and a test or a system may have a fault of its own with such a name.
 */

export const formerFaults: ReadonlyMap<string, string> = new Map([
  ['clock-skew', 'clock-jump'],
  ['network-partition', 'partition'],
  ['bitflip', 'damage:bitflip'],
  ['copy-chunk', 'damage:copy-chunk'],
  ['snapshot-restore', 'damage:snapshot-restore'],
  ['truncate', 'damage:truncate'],
  ['grow', 'membership:grow'],
  ['replace', 'membership:replace'],
  ['rival-changes', 'membership:rival-changes'],
  ['shrink', 'membership:shrink'],
  ['delay-request', 'request:delay'],
  ['delay-answer', 'request:delay-answer'],
  ['hang-up', 'request:hang-up'],
  ['kill-at-request', 'request:kill'],
  ['lose-request', 'request:lose'],
  ['lose-answer', 'request:lose-answer'],
  ['crash-at-call', 'syscall:crash'],
  ['error-at-call', 'syscall:error'],
  ['hold-thread', 'syscall:hold'],
  ['downgrade', 'version:downgrade'],
  ['upgrade', 'version:upgrade'],
])
