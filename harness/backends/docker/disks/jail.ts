/**
 * Runs programs in a node's jail: a chroot in the agent's container from which only that node's data is reachable.
 * Every program that opens a node's files must run there; `make-jail.sh` explains why.
 */

import { buildProgramCommand } from '../../shared/agent/programs.ts'
import type { Agent } from '../agent.ts'

/** The folder of a node's jail in the agent's container. */
export const locateJail = (node: string): string => `/disks/${node}`

/** Where the agent mounts a node's data. Outside the jail, only this mount point itself may be opened. */
export const locateDataMount = (jail: string): string => `${jail}/data`

export const makeJail = (agent: Agent, jail: string): Promise<string> =>
  agent.runProgram(`make the jail ${jail}`, 'docker/disks/make-jail.sh', [jail])

/**
 * Runs a command in a node's jail, where its data is `/data`, and returns its output.
 * @throws EnvironmentError "cannot <task>: <its output>"
 */
export const runJailed = (agent: Agent, node: string, task: string, argv: readonly string[]): Promise<string> =>
  agent.runTask(task, [`${locateJail(node)}/enter`, ...argv])

/** Like `runJailed`, for one of our helper programs (programs.ts). */
export const runJailedProgram = (
  agent: Agent,
  node: string,
  task: string,
  file: string,
  args: readonly (string | number)[],
): Promise<string> => runJailed(agent, node, task, buildProgramCommand(file, args))
