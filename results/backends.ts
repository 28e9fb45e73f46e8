/**
 * The backends by name, with the traits that a reader of a stored run needs. What a backend does is in
 * `harness/backends/`. Code asks for a trait and never compares a name, so that a new backend needs no edits elsewhere.
 */

export const backendNames = ['docker', 'sim', 'virtual-time', 'programs', 'hosts'] as const
export type BackendName = (typeof backendNames)[number]

export interface BackendTraits {
  /** Describes the backend in messages, where it follows the words "can run". */
  readonly label: string
  /** What it is for: servers from their source or image, Maelstrom programs, or hosts that already run. */
  readonly kinds: readonly ('source' | 'program' | 'hosts')[]
  /** Whether the same specification always gives the same history. Such runs do not disturb each other. */
  readonly isDeterministic: boolean
  /** Whether a run takes milliseconds and needs no files, so that a search can afford thousands. */
  readonly isInMemory?: true
  /** Whether a replay can stop at an instant, branch from it, and trace system calls. */
  readonly isInspectable?: true
  /** Whether a history repeats exactly only on the same kind of machine, and real time may give another verdict. */
  readonly dependsOnMachine?: true
  /** Whether a run can record each request and each sync, so that a search can put faults there. */
  readonly recordsEvents?: true
  /** Whether schism carries the traffic between real processes, and so can infer their leader. */
  readonly carriesTraffic?: true
  /** Whether it can run servers from their container images. */
  readonly runsImages?: true
  /** Whether the nodes are containers. A fault then takes a moment to act, and the nodes can outlive the run. */
  readonly hasContainers?: true
  /** Whether somebody else has started the nodes. All runs then share them, and must take turns. */
  readonly isExternal?: true
}

export const backendTraits: Readonly<Record<BackendName, BackendTraits>> = {
  docker: { label: 'containers', kinds: ['source'], isDeterministic: false, runsImages: true, hasContainers: true },
  sim: { label: 'simulations', kinds: ['source'], isDeterministic: true, isInMemory: true },
  'virtual-time': {
    label: 'processes on virtual time',
    kinds: ['source', 'program'],
    isDeterministic: true,
    isInspectable: true,
    dependsOnMachine: true,
    recordsEvents: true,
    carriesTraffic: true,
    runsImages: true,
  },
  programs: {
    label: 'programs',
    kinds: ['program'],
    isDeterministic: false,
    carriesTraffic: true,
  },
  hosts: { label: 'tests of hosts', kinds: ['hosts'], isDeterministic: false, isExternal: true },
}

/** Whether a run tests a Maelstrom program, on whichever backend. */
export const testsProgram = (run: {
  readonly backend?: BackendName | undefined
  readonly userSystem?: string | object | undefined
}): boolean =>
  // A run.json that was written by hand may name only the backend.
  (run.backend && backendTraits[run.backend].kinds.every((kind) => kind === 'program')) ||
  (typeof run.userSystem === 'object' && 'program' in run.userSystem)
