/**
 * The backends by name, with the traits that a reader of a stored run needs. What a backend does is in `harness/backends/`.
 * Code asks for a trait and never compares a name, so that a new backend needs no edits elsewhere.
 */

export const backendNames = ['docker', 'sim', 'virtual-time', 'programs', 'hosts'] as const
export type BackendName = (typeof backendNames)[number]

export interface BackendTraits {
  /** Describes the backend in messages, where it follows the words "can run". */
  readonly label: string
  /** Whether the same specification always gives the same history. Such runs do not disturb each other. */
  readonly isDeterministic: boolean
  /** Whether a run takes milliseconds and needs no files, so that a search can afford thousands. */
  readonly isInMemory?: true
  /** Whether a replay can stop at an instant, branch from it, and trace system calls. */
  readonly isInspectable?: true
  /** Whether schism carries the traffic between real processes, and so can infer their leader. */
  readonly carriesTraffic?: true
  /** Whether it can run servers from their container images. */
  readonly runsImages?: true
  /** Whether the nodes are containers. A fault then takes a moment to act, and the nodes can outlive the run. */
  readonly hasContainers?: true
  /** Whether every run executes a user's program on the host. */
  readonly runsOnlyPrograms?: true
  /** Whether somebody else has started the nodes. All runs then share them, and must take turns. */
  readonly isExternal?: true
}

export const backendTraits: Readonly<Record<BackendName, BackendTraits>> = {
  docker: { label: 'containers', isDeterministic: false, runsImages: true, hasContainers: true },
  sim: { label: 'simulations', isDeterministic: true, isInMemory: true },
  'virtual-time': {
    label: 'processes on virtual time',
    isDeterministic: true,
    isInspectable: true,
    carriesTraffic: true,
    runsImages: true,
  },
  programs: {
    label: 'programs',
    isDeterministic: false,
    runsOnlyPrograms: true,
    carriesTraffic: true,
  },
  hosts: { label: 'tests of hosts', isDeterministic: false, isExternal: true },
}

/** Whether a run tests a Maelstrom program, on whichever backend. */
export const testsProgram = (run: {
  readonly backend?: BackendName | undefined
  readonly userSystem?: string | object | undefined
}): boolean =>
  // A run.json that was written by hand may name only the backend.
  (run.backend && backendTraits[run.backend].runsOnlyPrograms) ||
  (typeof run.userSystem === 'object' && 'program' in run.userSystem)
