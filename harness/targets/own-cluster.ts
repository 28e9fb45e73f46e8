/** Shared code for the backends that use neither containers nor the simulator: `--program` and `--hosts`. */
import type { RunRecord } from '../../results/run.ts'
import type { ClusterName, RunParameters } from '../../results/run-parameters.ts'
import type { Environment } from '../backends/cluster.ts'
import type { LockstepControls } from '../backends/lockstep/controls.ts'
import type { Ability } from '../plugin/capabilities/abilities.ts'
import type { System } from '../plugin/system.ts'

export interface ContainerlessBackend {
  /** The backends that can run the system. The first that works on this host is the default. */
  readonly names: readonly ClusterName[]
  /** The fault-injection abilities that a hunt uses by default, when the user names no faults. */
  readonly usualAbilities: readonly Ability[]
  readonly abilities: readonly Ability[]
  /** @throws EnvironmentError if this host or this backend cannot inject one of these faults */
  requireFaults?(names: readonly string[], backend: ClusterName): void
  /** Defaults for the parameters of a run. */
  defaults?(given: Partial<RunParameters>): Partial<RunParameters>
  createEnvironment(run: RunRecord, controls: LockstepControls): Environment | Promise<Environment>
}

export const containerlessSystemFields: Pick<System, 'image' | 'spec' | 'version'> = {
  image: { packages: [] },
  spec: () => ({ argv: [] }),
  version: 'own',
}
