/**
 * `--backend virtual-time` for real systems. Their servers run from the files of their images, and their clients in one
 * Node process, all under the supervisor. The container engine only builds the images.
 */

import { extname, join } from 'node:path'
import { EnvironmentError } from '../../../base/errors.ts'
import { installNpmPackages } from '../../../base/npm.ts'
import type { SystemSource } from '../../backend.ts'
import type { ClusterRequest, Environment } from '../../cluster.ts'
import { withSdkOutput } from '../../shared/assertions/sdk-records.ts'
import { describeEngine, openEngine } from '../../shared/engine/engine.ts'
import { listSpareMembers } from '../../shared/membership.ts'
import type { Scheduler } from '../../shared/simulated/scheduler.ts'
import { readVersions } from '../../shared/versions.ts'
import { digestBuild } from '../build-digest.ts'
import { COVERAGE_SCRIPT, COVERAGE_SCRIPT_PATH, withCoverageScript } from '../code/node-coverage.ts'
import { type SupervisedRun, supervisedEnvironment } from '../environment.ts'
import { isInJobContainer } from '../in-engine/controller.ts'
import { recallProgramSandbox } from '../program-sandbox.ts'
import { FIXED_START_DATE } from '../supervisor.ts'
import { whySettingsUnsupported } from '../support.ts'
import { type ClusterPlan, createServerCluster } from './cluster.ts'
import { bundleSystem } from './guest-bundle.ts'
import { ensureImageFiles } from './image-files.ts'
import { addressOf, type JailPlan } from './jail.ts'
import { trustOutsideHosts } from './outside.ts'

/** @throws EnvironmentError if the container engine does not answer */
export const serverEnvironment = async (
  source: SystemSource,
  isUsersOwn: boolean,
  run: SupervisedRun,
): Promise<Environment> => {
  const { seed } = run
  if (!isInJobContainer()) await describeEngine(openEngine())
  let plan: ClusterPlan
  const hasRights = (node: string): boolean =>
    plan.jails.some(({ peer, spec }) => peer.name === node && spec.settings?.capabilities?.length)
  // A user's own clients may start programs of the project. The home folder stays at its path, because the drivers take
  // its place.
  const hasOwnClients =
    source.protocol === 'stdio' || source.test !== undefined || (isUsersOwn && source.data === undefined)
  const { HOME: _, ...shell } = process.env
  const words = source.command?.split(/\s+/) ?? []
  const sandbox = hasOwnClients ? recallProgramSandbox(words, run.journal, shell) : undefined
  const environment = await supervisedEnvironment(
    run,
    (world, request) => createServerCluster(world, request, plan),
    hasRights,
  )
  const prepare = async (request: ClusterRequest): Promise<void> => {
    const main = join(import.meta.dirname, `guest${extname(import.meta.filename)}`)
    const program = await bundleSystem(main, source, request)
    const drivers = new Set<string>()
    for (const { packages } of request.system.drivers ?? []) drivers.add(await installNpmPackages(packages, request))
    const { outsideHosts, recordsFileChanges } = source
    const jails = (await planJails(request)).map((jail) => (outsideHosts?.length ? trustOutsideHosts(jail) : jail))
    const ownNodes = isUsersOwn ? listOwnNodes(request, jails) : []
    const mounts = jails.flatMap(({ spec: { settings } }) =>
      [...(settings?.binds ?? []), ...(settings?.copies ?? [])].map(({ from }) => from),
    )
    const contents = jails.map(({ image, ...jail }) => [jail, image.digest, image.settings])
    run.controls.onBuild?.(digestBuild([contents, program, sandbox?.env], mounts, sandbox))
    plan = {
      program: { ...program, drivers: [...drivers], sandbox },
      seed,
      jails: jails.map((jail) =>
        run.controls.coversNode && ownNodes.includes(jail.peer.name) ? addCoverageScript(jail) : jail,
      ),
      ownNodes,
      outsideHosts,
      recordsFileChanges,
    }
  }
  return {
    ...environment,
    origin: run.startDate ?? FIXED_START_DATE,
    up: async (request) => {
      await (environment.clock as Scheduler).standStill(prepare(request))
      return environment.up(request)
    },
  }
}

/**
 * An image from a registry is usually a database. The user's code is in an image that schism builds, or is mounted into
 * one.
 */
const listOwnNodes = ({ system }: ClusterRequest, jails: readonly JailPlan[]): readonly string[] =>
  jails.flatMap(({ peer, spec }) => {
    const isBuilt = 'build' in (system.imageOf?.(peer) ?? system.image)
    return isBuilt || spec.settings?.binds?.length ? [peer.name] : []
  })

const addCoverageScript = ({ spec, files, ...plan }: JailPlan): JailPlan => {
  const inImage = plan.image.settings.Env?.find((pair) => pair.startsWith('NODE_OPTIONS='))
  const env = withCoverageScript({ NODE_OPTIONS: inImage?.replace(/.*?=/, '') ?? '', ...spec.env })
  return {
    ...plan,
    spec: { ...spec, env },
    files: [...files, [COVERAGE_SCRIPT_PATH, COVERAGE_SCRIPT]],
  }
}

const planJails = async (request: ClusterRequest): Promise<readonly JailPlan[]> => {
  const { system, options } = withSdkOutput(request)
  const initial = [...system.members(request.nodes), ...(system.helpers ?? [])]
  const members = [...initial, ...listSpareMembers(request)]
  const images = await ensureImageFiles(request, members)
  const versionOf = readVersions(system, members, request.version)
  const peers = members.map((member, index) => ({
    ...member,
    address: addressOf(index),
    version: versionOf(member.name),
  }))
  const looksUpPeers = system.hasDynamicAddresses
  const jails: JailPlan[] = []
  for (const [index, peer] of peers.entries()) {
    const spec = system.spec(peer, peers.slice(0, initial.length), options)
    // Options can change a node's settings after the backend has accepted the run.
    const refusal = whySettingsUnsupported(peer.name, spec.settings)
    if (refusal !== undefined) throw new EnvironmentError(`virtual time ${refusal}`, 'unsupported')
    const files = Object.entries(spec.files ?? {}).map(
      async ([path, text]) => [path, typeof text === 'string' ? text : await text()] as const,
    )
    jails.push({ peer, spec, image: images[index]!, files: await Promise.all(files), looksUpPeers })
  }
  return jails
}
