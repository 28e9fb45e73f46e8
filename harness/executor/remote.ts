/** Keeps the workspaces of an executor on other machines, for the backends that this host cannot run. */
import { resolve } from 'node:path'
import { type BackendName, testsProgram } from '../../results/contracts/backends.ts'
import type { SystemSpec } from '../../results/contracts/run.ts'
import { omitUndefined } from '../../results/defined.ts'
import type { RemoteHost, RemoteWorkspace, WorkspaceRequest } from '../backends/backend.ts'
import { adviseOtherBackend } from '../backends/choose.ts'
import { backends } from '../backends/index.ts'
import { listReferences } from '../base/secret-references.ts'
import { loadSystem } from '../targets/resolve.ts'
import type { Job } from './job.ts'

type Building = Pick<WorkspaceRequest, 'progress' | 'signal'>

export class RemoteWorkspaces {
  /** The processors of each backend that runs elsewhere, once `findHost` has been asked about it. */
  readonly processors = new Map<BackendName, number>()
  private readonly open = new Map<string, Promise<RemoteWorkspace>>()

  /** Returns the machine for a run; undefined if that is this host. */
  async findHost(
    run: SystemSpec & { readonly backend: BackendName },
    building?: Building,
  ): Promise<RemoteHost | undefined> {
    const request = { hasServers: !testsProgram(run), building }
    const host = await backends[run.backend].findRemoteHost?.(request)
    if (host !== undefined) this.processors.set(run.backend, host.processors)
    return host
  }

  /** Returns the workspace for a job. Jobs share one if they need the same files and variables. */
  async ensure(
    host: RemoteHost,
    { spec: run }: Job,
    request: Pick<WorkspaceRequest, 'cwd' | 'store' | 'isInspected'> & Building,
  ): Promise<RemoteWorkspace> {
    const { system, userSystem, variables, workloadFile, plugIns } = run
    const spec = { system, ...omitUndefined({ userSystem, variables, workloadFile, plugIns }) }
    const secrets = listReferences(JSON.stringify(run.options))
    const key = JSON.stringify([spec, secrets, request.cwd, request.isInspected])
    const openNew = async (): Promise<RemoteWorkspace> => {
      const { listUserFiles } = await import('./queue/inputs.ts')
      const target = await loadSystem(spec, request.cwd)
      const advise = () => adviseOtherBackend({ target }, run.backend)
      const store = resolve(request.store)
      return host.open({ ...request, store, run, target, advise, files: listUserFiles(spec) })
    }
    const known = this.open.get(key)?.then((one) => (one.hasEnded() ? openNew() : one), openNew)
    this.open.set(key, known ?? openNew())
    return this.open.get(key)!
  }

  async close(): Promise<void> {
    const all = [...this.open.values()]
    this.open.clear()
    await Promise.allSettled(all.map(async (workspace) => (await workspace).close()))
  }
}
