/** The parts that all reference systems have in common: their containers, the `bug` option, and their servers. */
import {
  CONDA_NODE,
  defineSystem,
  type Option,
  type Options,
  type OptionValues,
  type Peer,
  type Program,
  programContainerSpec,
  type System,
  type World,
} from '../../../harness/index.ts'
import { servers as serversNamed } from '../../shared/nodes.ts'

type WithBug<Bug extends string, O extends Options> = O & {
  readonly bug: {
    readonly type: 'choice'
    readonly summary: string
    readonly choices: readonly ('none' | Bug)[]
    readonly default: 'none'
  }
}

/** The options of a node that replaces old log entries by a snapshot. */
export interface LogOptions<Bug> {
  readonly bug: Bug | 'none'
  readonly snapshotAfter: number
}

/** The options of a node that takes part in elections. */
export interface ElectionOptions<Bug> extends LogOptions<Bug> {
  /** The shortest election timeout, ms. Each timeout is drawn at random between this and twice this. */
  readonly electionMs: number
}

/** Copies the command-line option `snapshot-after` to the field `snapshotAfter`. */
export const toLogOptions = <O extends { readonly 'snapshot-after': number }>(options: O) => ({
  ...options,
  snapshotAfter: options['snapshot-after'],
})

/** Copies the command-line options `snapshot-after` and `election-ms` to the fields of `ElectionOptions`. */
export const toElectionOptions = <O extends Readonly<Record<'snapshot-after' | 'election-ms', number>>>(
  options: O,
) => ({ ...toLogOptions(options), electionMs: options['election-ms'] })

interface Declaration<Bug extends string, O extends Options>
  extends Omit<System<WithBug<Bug, O>>, 'image' | 'spec' | 'version' | 'options' | 'members' | 'program'> {
  readonly options: O
  readonly members?: System['members']
  program(world: World, options: OptionValues<WithBug<Bug, O>>, node: Peer, peers: readonly Peer[]): Program
}

/**
 * Declares a reference system. Its containers run the same program as the simulation.
 * @param file the file that exports the system: `import.meta.filename`
 * @param bugs the seeded bugs, of which the option `bug` enables one
 */
export const defineReferenceSystem = <Bug extends string, const O extends Options>(
  file: string,
  bugs: Readonly<Record<Bug, string>>,
  { summary, options, program, ...system }: Declaration<Bug, O>,
): System => {
  const bug: Option = {
    type: 'choice',
    summary: 'seeded bug to build in; "schism list seeded-bugs" describes them',
    choices: ['none', ...Object.keys(bugs)],
    default: 'none',
  }
  const all: Options = { bug, ...options }
  return defineSystem({
    summary: `${summary}; optional seeded bugs`,
    image: { conda: [CONDA_NODE] },
    spec: programContainerSpec(file),
    version: 'reference',
    members: servers,
    ...system,
    options: all,
    seededBugs: bugs,
    program: (node: Peer, peers: readonly Peer[], values: OptionValues) => (world: World) =>
      program(world, values as OptionValues<WithBug<Bug, O>>, node, peers),
  } as System)
}

/** The servers `n1`, `n2`, … that clients talk to. */
export const servers = serversNamed('n')

export const namesWithRole = (peers: readonly Peer[], role: string): readonly string[] =>
  peers.filter((peer) => peer.role === role).map(({ name }) => name)

/**
 * Declares the `snapshot-after` option: the log length that triggers a snapshot. Hunts pick one of `values` at random,
 * and the last one is the default.
 */
export const snapshotOption = (...values: readonly number[]) =>
  ({
    type: 'integer',
    summary: 'log entries after which a snapshot replaces them',
    min: 1,
    max: 1_000_000_000,
    default: values.at(-1)!,
    ...(values.length > 1 && { drawn: values }),
  }) as const satisfies Option

export const electionOption = {
  type: 'integer',
  summary: 'shortest election timeout; the longest is twice as long',
  unit: 'ms',
  min: 10,
  max: 10_000,
  default: 150,
  drawn: [50, 150],
} as const satisfies Option

/** Declares `count` nodes named `<prefix>1`, `<prefix>2`, … that have the given role and no clients of their own. */
export const declareBackEnds = (prefix: string, role: string, count: number) =>
  serversNamed(prefix)(count).map(({ name }) => ({ name, role, serves: false }))
