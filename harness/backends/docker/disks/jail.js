import { buildProgramCommand } from '../programs.ts';
/** The folder of a node's jail in the agent's container. */
export const locateJail = (node) => `/disks/${node}`;
/** Where the agent mounts a node's data. Outside the jail, only this mount point itself may be opened. */
export const locateDataMount = (jail) => `${jail}/data`;
export const makeJail = (agent, jail) => agent.runProgram(`make the jail ${jail}`, 'disks/make-jail.sh', [jail]);
/**
 * Runs a command in a node's jail, where its data is `/data`, and returns its output.
 * @throws EnvironmentError "cannot <task>: <its output>"
 */
export const runJailed = (agent, node, task, argv) => agent.runTask(task, [`${locateJail(node)}/enter`, ...argv]);
/** Like `runJailed`, for one of our helper programs (programs.ts). */
export const runJailedProgram = (agent, node, task, file, args) => runJailed(agent, node, task, buildProgramCommand(file, args));
