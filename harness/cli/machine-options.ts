/** The options with which `doctor` and `clean` turn to a user's own machines, and leave this one alone. */
import { omitUndefined } from '../../results/defined.ts'
import type { Machine } from '../backends/backend.ts'
import { UsageError } from '../base/errors.ts'
import { type Arguments, type CommandOptions, splitLists } from './command.ts'

export const machineOptions = {
  hosts: {
    type: 'text',
    summary: 'these machines instead of this one: [USER@]HOST for ssh, separated by commas',
    repeats: 'option',
  },
  'ssh-config': { type: 'text', summary: 'configuration file for ssh to --hosts' },
} as const satisfies CommandOptions

/** Undefined without `--hosts`. @throws UsageError */
export const readMachines = async (args: Arguments<typeof machineOptions>): Promise<readonly Machine[] | undefined> => {
  const { 'ssh-config': sshConfig } = args
  if (args.hosts.length === 0) {
    if (sshConfig !== undefined) throw new UsageError('--ssh-config: only works with --hosts')
    return undefined
  }
  const hosts = splitLists(args.hosts)
  if (hosts.length === 0) throw new UsageError('--hosts: expected [USER@]HOST')
  const { parseMachines } = await import('../targets/ssh-system.ts')
  return parseMachines({ hosts, ...omitUndefined({ sshConfig }) })
}
