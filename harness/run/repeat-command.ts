/** The command that repeats a run whose schedule follows from its seed or from a file. `schism replay` repeats all others. */
import { quote } from 'shlex'
import { formatParameters } from '../../results/run-parameters.ts'
import { formatSystem } from '../../results/user-system.ts'
import { formatPlugIns } from './own-files.ts'
import type { RunRequest } from './request.ts'

/** If the run has not stored a value, the shell takes its own, and stops if it has none. */
const formatAssignment = ([name, value]: readonly [string, string | null]): string =>
  `${name}=${value === null ? `"\${${name}?}"` : quote(value)}`

/** @example formatTestCommand(request) // 'npx schism test etcd --workload register --time-limit 60 … --seed 7' */
export const formatTestCommand = (request: RunRequest): string => {
  const { system, userSystem = system, variables = {}, planFile, faults = [], options } = request
  // Hosts get all faults that have commands, unless the user says none.
  const hasFaultCommands = typeof userSystem === 'object' && 'faultCommand' in userSystem
  const isQuiet = hasFaultCommands && faults.length === 0 && planFile === undefined
  const words = [
    ...formatSystem(userSystem),
    ...formatPlugIns(request.plugIns),
    ...(planFile === undefined ? [] : ['--plan', planFile]),
    ...formatParameters(request),
    ...(isQuiet ? ['--faults', 'none'] : []),
    ...Object.entries(options).flatMap(([name, value]) => ['--option', `${name}=${value}`]),
  ]
  return [
    // Shells refuse to set these variables and keep their own values, so `env` must set them.
    ...(Object.keys(variables).some((name) => /^(E?UID|PPID)$/.test(name)) ? ['env'] : []),
    ...Object.entries(variables).map(formatAssignment),
    'npx schism test',
    ...words.map(quote),
  ].join(' ')
}
