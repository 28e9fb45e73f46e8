/**
 * Formats the `schism test` command that repeats a run, if its schedule comes from its seed or from a file. Other runs
 * need `schism replay`.
 */
import { formatVariables, quote } from '../../results/command-line.ts'
import { formatParameters } from '../../results/contracts/run-parameters.ts'
import { formatSystem } from '../../results/contracts/user-system.ts'
import { formatPlugIns } from './own-files.ts'
import { formatFaults, type RunRequest } from './request.ts'

/** @example formatTestCommand(request) // 'npx schism test etcd --workload register --time-limit 60 … --seed 7' */
export const formatTestCommand = (request: RunRequest): string => {
  const { system, userSystem = system, variables = {}, planFile, options } = request
  const faults = formatFaults(request)
  // By default, tests of hosts inject every fault that has a command, so "none" must be explicit.
  const hasFaultCommands = typeof userSystem === 'object' && 'faultCommand' in userSystem
  const isQuiet = hasFaultCommands && faults.length === 0 && planFile === undefined
  const words = [
    ...formatSystem(userSystem),
    ...formatPlugIns(request.plugIns),
    ...(planFile === undefined ? [] : ['--plan', planFile]),
    ...formatParameters({ ...request, faults }),
    ...(isQuiet ? ['--faults', 'none'] : []),
    ...Object.entries(options).flatMap(([name, value]) => ['--option', `${name}=${value}`]),
  ]
  return [...formatVariables(variables), 'npx schism test', ...words.map(quote)].join(' ')
}
