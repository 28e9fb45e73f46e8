/**
 * All commands. Each is loaded on demand, because container drivers take longer to load than most checks take to run.
 */
import type { Command, CommandDefinition, CommandSummary } from './command.ts'

interface Entry extends CommandSummary {
  load(): Promise<CommandDefinition>
}

/** All commands, grouped and ordered as in `schism --help`. Printing the help does not load their code. */
export const commandGroups: Readonly<Record<string, Readonly<Record<string, Entry>>>> = {
  'Test a system': {
    test: {
      command: 'test [system]',
      describe: 'run clients against an application or a system, inject faults, and check the history',
      load: async () => (await import('./test.ts')).testCommand,
    },
    hunt: {
      command: 'hunt [system]',
      describe: 'search for bugs in many runs, and minimize the first violation; with --all, group all by cause',
      load: async () => (await import('./hunt.ts')).huntCommand,
    },
    ci: {
      command: 'ci [config]',
      describe: 'run the tests and hunts of a configuration file, with reports for CI',
      load: async () => (await import('./ci.ts')).ciCommand,
    },
    cluster: {
      command: 'cluster [system]',
      describe: 'start a system, and let a test in any language inject faults over HTTP',
      load: async () => (await import('./cluster.ts')).clusterCommand,
    },
    check: {
      command: 'check <input..>',
      describe: 'check recorded histories: runs, or history files from other tools',
      load: async () => (await import('./check.ts')).checkCommand,
    },
  },
  'Investigate a violation': {
    replay: {
      command: 'replay <run>',
      describe: 'execute a run, a finding or a known bug again; exits with 1 if it breaks the promise',
      load: async () => (await import('./replay.ts')).replayCommand,
    },
    shrink: {
      command: 'shrink <run>',
      describe: 'minimize the violation of a run to a finding; exits with 1 like that run',
      load: async () => (await import('./shrink.ts')).shrinkCommand,
    },
    bisect: {
      command: 'bisect <run>',
      describe: 'find the first release, image or git commit that shows the violation of a run',
      load: async () => (await import('./bisect.ts')).bisectCommand,
    },
  },
  'Look at runs': {
    show: {
      command: 'show [run] [other]',
      describe: 'list the runs, print the report of one (with the exit code of its verdict), or compare two',
      load: async () => (await import('./show.ts')).showCommand,
    },
    serve: {
      command: 'serve',
      describe: 'browse, compare and watch runs and hunts in a browser, until Ctrl-C',
      load: async () => (await import('./serve.ts')).serveCommand,
    },
  },
  'Set up': {
    init: {
      command: 'init [start]',
      describe: 'write a first test, from your own test suite or from an example',
      load: async () => (await import('./init.ts')).initCommand,
    },
    list: {
      command: 'list [kind]',
      describe: 'list systems, workloads, faults, checkers and more; on request also rules and bugs',
      load: async () => (await import('./list.ts')).listCommand,
    },
    doctor: {
      command: 'doctor',
      describe: 'check what this machine can run, and how to fix the rest',
      load: async () => (await import('./doctor.ts')).doctorCommand,
    },
    clean: {
      command: 'clean',
      describe:
        'remove containers, networks and volumes that killed runs and --keep-cluster left behind, unused images, and caches',
      load: async () => (await import('./clean.ts')).cleanCommand,
    },
  },
  'Work with other machines and tools': {
    worker: {
      command: 'worker',
      describe: 'execute the runs of commands with --queue on this machine, until Ctrl-C',
      load: async () => (await import('./worker.ts')).workerCommand,
    },
    merge: {
      command: 'merge <folder..>',
      describe: 'merge the reports of several "schism ci" shards',
      load: async () => (await import('./merge.ts')).mergeCommand,
    },
    convert: {
      command: 'convert <input>',
      describe: 'convert a history to another format',
      load: async () => (await import('./convert.ts')).convertCommand,
    },
    node: {
      command: 'node <system>',
      describe: 'run a reference system as a Maelstrom node, on standard input and output',
      load: async () => (await import('./node.ts')).nodeCommand,
    },
  },
}

export const commands: Readonly<Record<string, () => Promise<Command>>> = Object.fromEntries(
  Object.values(commandGroups)
    .flatMap((group) => Object.entries(group))
    .map(([name, { load, ...summary }]) => [name, async () => ({ ...summary, ...(await load()) })]),
)

/** Loads the command with this name, or all commands if there is none. */
export const loadCommands = (name = ''): Promise<readonly Command[]> => {
  const chosen = Object.hasOwn(commands, name) ? [commands[name]!] : Object.values(commands)
  return Promise.all(chosen.map((load) => load()))
}
