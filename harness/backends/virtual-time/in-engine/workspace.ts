/** A job container with the user's project, in which the executor forks its runners. */
import { homedir } from 'node:os'
import { basename, join, posix } from 'node:path'
import chalk from 'chalk'
import { relativePath } from '../../../../results/platform.ts'
import { messageOf, UsageError } from '../../../base/errors.ts'
import { installNpmPackages } from '../../../base/npm.ts'
import { isHostLike, toContainerPath } from '../../../base/platform.ts'
import { succeeds } from '../../../base/promises.ts'
import type { RemoteWorkspace, WorkspaceRequest } from '../../backend.ts'
import type { ArchiveEntry } from '../../shared/engine/archive.ts'
import { describeEngine, type Engine } from '../../shared/engine/engine.ts'
import { listCommandWords, listRuntimePackages, whyCommandCannotRun } from './commands.ts'
import { type Rights, startJobContainer } from './container.ts'
import { WITHHELD_VARIABLE } from './controller.ts'
import { FileSet, listAncestors, toMergedPath } from './files.ts'
import { addHostPrograms } from './host-programs.ts'
import { ensureJobImage } from './image.ts'
import { collectProject, listBuilds, type Project, pickVariables } from './project.ts'
import { type ControllerMethods, containerPaths, packMessage, unpackMessage } from './protocol.ts'
import { createServices } from './services.ts'

/** The value of a variable may have 128 KB. */
const MAX_COUNTED = 200

/** @throws UsageError if the user's command cannot run in the engine; EnvironmentError */
export const openWorkspace = async (
  engine: Engine,
  rights: Rights,
  request: WorkspaceRequest,
): Promise<RemoteWorkspace> => {
  const { target, isInspected, progress } = request
  const words = listCommandWords(target, request.cwd)
  const { processor } = await describeEngine(engine)
  const refusal = whyCommandCannotRun(words, processor)
  if (refusal !== undefined) throw new UsageError(`virtual time ${refusal}${request.advise()}`)
  const packages = [...listRuntimePackages(words), ...(isInspected ? ['gdb'] : [])]
  const image = await ensureJobImage(engine, packages, request)
  const collected = await collectProject(target, [...request.files, ...words], request.cwd)
  const variables = pickVariables(collected, request.run, process.env)
  const brought = isHostLike(processor) ? addHostPrograms(collected, words, request.cwd, image.libraries) : undefined
  const project = { ...collected, withheld: collected.withheld.filter((path) => !collected.set.files.has(path)) }
  if (project.withheld.length > 0) progress(describeWithheld(project, request.cwd))
  const drivers: string[] = []
  for (const driver of target.system.drivers ?? []) drivers.push(await installNpmPackages(driver.packages, request))

  const cwd = toContainerPath(request.cwd)
  const listeners = new Map<number, (message: never) => void>()
  const methods: ControllerMethods = {
    ...createServices({
      engine,
      cwd,
      progress,
      builds: listBuilds(target),
      findContainer: () => job.container,
    }),
    receive: (message) => listeners.get(message.runner)?.(unpackMessage(message)),
  }
  const files = listFiles(project, [request.store, homedir()], drivers)
  const job = await startJobContainer(engine, {
    image,
    rights,
    files,
    methods,
    signal: request.signal,
  })
  if (brought?.cachedFolders !== undefined)
    await job.relay.call('renewLoaderCache', brought.cachedFolders).catch(async (error: unknown) => {
      await job.remove()
      throw error
    })
  const env = {
    ...variables,
    ...brought?.variables,
    [WITHHELD_VARIABLE]: JSON.stringify(
      project.withheld.slice(0, MAX_COUNTED).map((path) => relativePath(request.cwd, path)),
    ),
    HOME: toContainerPath(homedir()),
    // A runner writes reports, but does not see the terminal.
    FORCE_COLOR: String(chalk.level),
  }
  return {
    hasEnded: job.hasEnded,
    close: job.remove,
    fork: (module, onMessage) => {
      const runner = listeners.size
      listeners.set(runner, onMessage)
      const killed = new AbortController()
      return {
        ended: job.relay.call('fork', { runner, module, cwd, env }, killed.signal).catch(messageOf),
        send: (message) => void succeeds(job.relay.call('send', packMessage(runner, message))),
        kill: () => killed.abort(),
      }
    },
  }
}

const describeWithheld = ({ withheld }: Project, cwd: string): string => {
  const names = withheld.slice(0, 5).map((path) => relativePath(cwd, path))
  const more = withheld.length > names.length ? ` and ${withheld.length - names.length} more` : ''
  return `the engine does not get large files, and what Git ignores: ${names.join(', ')}${more}`
}

/**
 * @param drivers folders of this host's cache, which go into the container's cache, because it cannot install packages
 */
const listFiles = async function* (
  { set, folders }: Project,
  writableFolders: readonly string[],
  drivers: readonly string[],
): AsyncGenerator<ArchiveEntry> {
  // The root keeps its owner. Its children may be folders of the image, such as /tmp, so everybody may write to them.
  for (const folder of [...folders, ...writableFolders])
    if (!set.files.has(folder) && listAncestors(folder).length > 1)
      yield { header: { name: toContainerPath(folder), type: 'directory', mode: 0o777 } }
  yield* set.listEntries((path) => toMergedPath(toContainerPath(path)))
  for (const folder of drivers) {
    const driver = new FileSet()
    driver.addTree(folder)
    const cached = posix.join(containerPaths.cache, 'schism/npm', basename(folder))
    yield* driver.listEntries((path) => toContainerPath(join(cached, path.slice(folder.length))))
  }
}
