/**
 * All commands. Each is loaded on demand, because container drivers take longer to load than most checks take to run.
 */
import type { Command } from './command.ts'

export const commands: Readonly<Record<string, () => Promise<Command>>> = {
  test: async () => (await import('./test.ts')).testCommand,
  init: async () => (await import('./init.ts')).initCommand,
  hunt: async () => (await import('./hunt.ts')).huntCommand,
  reproduce: async () => (await import('./reproduce.ts')).reproduceCommand,
  shrink: async () => (await import('./shrink.ts')).shrinkCommand,
  replay: async () => (await import('./replay.ts')).replayCommand,
  ci: async () => (await import('./ci.ts')).ciCommand,
  campaign: async () => (await import('./campaign.ts')).campaignCommand,
  worker: async () => (await import('./worker.ts')).workerCommand,
  bisect: async () => (await import('./bisect.ts')).bisectCommand,
  merge: async () => (await import('./merge.ts')).mergeCommand,
  check: async () => (await import('./check.ts')).checkCommand,
  convert: async () => (await import('./convert.ts')).convertCommand,
  runs: async () => (await import('./runs.ts')).runsCommand,
  show: async () => (await import('./show.ts')).showCommand,
  diff: async () => (await import('./diff.ts')).diffCommand,
  serve: async () => (await import('./serve.ts')).serveCommand,
  list: async () => (await import('./list.ts')).listCommand,
  node: async () => (await import('./node.ts')).nodeCommand,
  doctor: async () => (await import('./doctor.ts')).doctorCommand,
  completion: async () => (await import('./completion.ts')).completionCommand,
  clean: async () => (await import('./clean.ts')).cleanCommand,
}

/** Loads the command with this name, or all commands if there is none. */
export const commandsFor = (name = ''): Promise<readonly Command[]> => {
  const chosen = Object.hasOwn(commands, name) ? [commands[name]!] : Object.values(commands)
  return Promise.all(chosen.map((load) => load()))
}
