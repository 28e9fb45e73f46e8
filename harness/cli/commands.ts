/**
 * All commands. Each is loaded on demand, because container drivers take longer to load than most checks take to run.
 */
import type { Command } from './command.ts'

/** In the groups and the order of `schism --help`. */
export const commandGroups = {
  'Test a system': {
    test: async () => (await import('./test.ts')).testCommand,
    hunt: async () => (await import('./hunt.ts')).huntCommand,
    campaign: async () => (await import('./campaign.ts')).campaignCommand,
    ci: async () => (await import('./ci.ts')).ciCommand,
    check: async () => (await import('./check.ts')).checkCommand,
  },
  'Investigate a violation': {
    replay: async () => (await import('./replay.ts')).replayCommand,
    shrink: async () => (await import('./shrink.ts')).shrinkCommand,
    bisect: async () => (await import('./bisect.ts')).bisectCommand,
  },
  'Look at runs': {
    runs: async () => (await import('./runs.ts')).runsCommand,
    show: async () => (await import('./show.ts')).showCommand,
    diff: async () => (await import('./diff.ts')).diffCommand,
    serve: async () => (await import('./serve.ts')).serveCommand,
  },
  'Set up': {
    init: async () => (await import('./init.ts')).initCommand,
    list: async () => (await import('./list.ts')).listCommand,
    doctor: async () => (await import('./doctor.ts')).doctorCommand,
    clean: async () => (await import('./clean.ts')).cleanCommand,
    completion: async () => (await import('./completion.ts')).completionCommand,
  },
  'Work with other machines and tools': {
    worker: async () => (await import('./worker.ts')).workerCommand,
    merge: async () => (await import('./merge.ts')).mergeCommand,
    convert: async () => (await import('./convert.ts')).convertCommand,
    node: async () => (await import('./node.ts')).nodeCommand,
  },
}

export const commands: Readonly<Record<string, () => Promise<Command>>> = Object.assign(
  {},
  ...Object.values(commandGroups),
)

/** Loads the command with this name, or all commands if there is none. */
export const commandsFor = (name = ''): Promise<readonly Command[]> => {
  const chosen = Object.hasOwn(commands, name) ? [commands[name]!] : Object.values(commands)
  return Promise.all(chosen.map((load) => load()))
}
