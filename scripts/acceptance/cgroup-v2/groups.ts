/** A fault takes the emulator minutes, so each check has one group. The last one gets all faults that are left. */
export const FAULT_GROUPS: Readonly<Record<string, RegExp>> = {
  'control groups': /^(pause|memory|disk-slow|cpu)$/,
  'clocks and damage': /^(clock-|damage|bandwidth|corrupt|crash-loop)/,
  'disks and members': /^(disk-|lose-unsynced|membership)/,
  'versions and wipes': /^(version|wipe)/,
  'links and processes': /./,
}
