/**
 * Reads Kubernetes manifests as a compose project, so that they run on the existing backends without a cluster. Each
 * pod becomes a service, and its init containers and sidecars become services that share its network.
 */
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import { measurePeriodMs } from '../../base/cron.ts'
import { UsageError } from '../../base/errors.ts'
import type { Dependency } from '../../plugin/members.ts'
import type { YamlPath } from '../compose/document.ts'
import type { ProjectSections } from '../compose/load.ts'
import type { YamlMap } from '../compose/merge.ts'
import { type TranslatedContainer, translateContainer } from './containers.ts'
import { type ManifestObject, readObjects } from './objects.ts'
import { findDomain, listDnsNames, listPorts, listRedirects, readServices, type Service } from './services.ts'
import type { PodContainer } from './spec.ts'
import { type AddNotice, checkWorkload, listHooks, selectObjects, warnIgnoredFields } from './support.ts'
import { chooseDataFolder, rejectNestedSubPaths, toVolumeMount } from './volumes.ts'
import { isWorkload, listPods, type Pod } from './workloads.ts'

export interface Manifests {
  readonly sections: ProjectSections
  /** By the names of the services. */
  readonly containers: ReadonlyMap<string, PodContainer>
  /**
   * The workloads whose configuration names a Service or a pod of another workload. Partitions prefer to cut these
   * links.
   */
  readonly calls: readonly Dependency[]
  /** The parts that schism does not run, although an effect may depend on them. */
  readonly omitted: readonly string[]
  /** How long an effect may take to pass through all CronJobs that a run can wait for, in any order; ms. */
  readonly jobPeriodMs: number | undefined
  /** Builds an error at the container from which a path in `sections` was translated. */
  errorAt(path: YamlPath, message: string): UsageError
}

/** @returns undefined if the files are not manifests @throws UsageError that names the file, the line and the object */
export const readManifests = (files: readonly string[], remark: AddNotice): Manifests | undefined => {
  const found = readObjects(files)
  if (found === undefined) return undefined
  const objects = selectObjects(found, remark)
  const pods = objects.filter(isWorkload).flatMap((object) => readPods(object, objects, remark))
  if (pods.every(({ workload }) => workload.isJob))
    throw new UsageError(
      `${files[0]}: found no pod that keeps running; expected a Deployment, StatefulSet, DaemonSet or Pod`,
    )
  const services = readServices(objects, pods, remark)
  const all = pods.flatMap((pod) => translatePod(pod, objects, services))
  refuseRepeatedNames(all)
  rejectNestedSubPaths(all.flatMap(({ folders }) => folders))
  const described = all.map((one) => [one.name, describeService(one, all, services, remark)])
  return {
    sections: {
      services: Object.fromEntries(described),
      networks: {},
      volumes: {},
      configs: {},
      secrets: {},
    },
    containers: new Map(all.map((one) => [one.name, describeContainer(one, all, services)])),
    calls: listCalls(all, services),
    omitted: listOmitted(found, all),
    jobPeriodMs: findJobPeriodMs(pods, remark),
    errorAt: ([, service], message) =>
      all.find(({ name }) => name === service)?.place.error(message) ?? new UsageError(`${files[0]}: ${message}`),
  }
}

/** KEDA starts jobs, and the workloads that have no replicas while they are idle. */
const listOmitted = (objects: readonly ManifestObject[], all: readonly TranslatedContainer[]): readonly string[] => {
  const scalers = objects.filter(({ kind, value }) => {
    const target = fieldsOf(fieldsOf(fieldsOf(value).spec).scaleTargetRef).name
    return kind === 'ScaledJob' || (kind === 'ScaledObject' && all.every(({ pod }) => pod.workload.name !== target))
  })
  const hooked = all.filter(({ container }) => container.lifecycle.postStart)
  const once = all.filter(({ kind, pod }) => kind === 'init' && pod.workload.cron)
  return [
    ...scalers.map(({ kind, name }) => `${kind}/${name}`),
    ...hooked.map(({ name }) => `postStart of ${name}`),
    ...once.map(({ name }) => `all but the first run of ${name}`),
  ]
}

/** Each run would take too long if it waited for a job with a longer period, ms. */
const MAX_AWAITED_PERIOD_MS = 120_000

const findJobPeriodMs = (pods: readonly Pod[], remark: AddNotice): number | undefined => {
  const periods = [...new Set(pods.map(({ workload }) => workload))].flatMap(({ name, cron, spec }) => {
    if (cron === undefined) return []
    const periodMs = measurePeriodMs(cron.schedule)
    if (periodMs <= MAX_AWAITED_PERIOD_MS) return spec.containers.map(() => periodMs)
    remark(`runs only at "${cron.schedule.cron}", which a short run may not reach`, name)
    return []
  })
  return periods.length === 0 ? undefined : periods.length * Math.max(...periods)
}

const readPods = (object: ManifestObject, objects: readonly ManifestObject[], remark: AddNotice): readonly Pod[] => {
  const pods = listPods(object)
  const workload = pods[0]?.workload
  if (workload === undefined) remark('not started, because it asks for no pods', object.name)
  else {
    checkWorkload(workload, objects)
    warnIgnoredFields(workload, remark)
  }
  return pods
}

/** Returns the pod's containers in the order in which they start. */
const translatePod = (
  pod: Pod,
  objects: readonly ManifestObject[],
  services: readonly Service[],
): readonly TranslatedContainer[] => {
  const { spec, place } = pod.workload
  return [
    ...spec.initContainers.map((container, at) =>
      translateContainer({ objects, pod, container, place: place.at('initContainers', at) }, services, at + 1),
    ),
    ...spec.containers.map((container, at) =>
      translateContainer({ objects, pod, container, place: place.at('containers', at) }, services),
    ),
  ]
}

const refuseRepeatedNames = (all: readonly TranslatedContainer[]): void => {
  for (const one of all) {
    const first = all.find(({ name }) => name === one.name)!
    const { kind, name } = first.pod.workload.object
    if (first !== one)
      throw one.pod.workload.object.place.error(
        `${kind}/${name} also has a container called ${one.name}; expected distinct names`,
      )
  }
}

const describeService = (
  one: TranslatedContainer,
  all: readonly TranslatedContainer[],
  services: readonly Service[],
  remark: AddNotice,
): YamlMap => {
  const { pod, kind, fields } = one
  const waits = listWaits(one, all, remark).map(([{ name }, state]) => [name, { condition: `service_${state}` }])
  return {
    ...fields,
    depends_on: Object.fromEntries(waits),
    ...(kind === 'main' && {
      hostname: pod.hostname,
      domainname: findDomain(pod),
      expose: listPorts(pod, services),
      networks: { default: { aliases: listDnsNames(pod, services) } },
    }),
  }
}

type Wait = readonly [TranslatedContainer, 'started' | 'healthy' | 'completed_successfully']

/**
 * A container waits for the previous one of its pod. The first one waits for Helm's earlier hooks, and for the previous
 * pod.
 */
const listWaits = (
  one: TranslatedContainer,
  all: readonly TranslatedContainer[],
  remark: AddNotice,
): readonly Wait[] => {
  const { workload } = one.pod
  const before = all[all.indexOf(one) - 1]
  if (before?.pod === one.pod) return [[before, before.kind === 'init' ? 'completed_successfully' : 'started']]
  const previous = all.find(({ pod, kind }) => pod === before?.pod && kind === 'main')
  const hooks = all.filter(({ kind, pod }) => kind === 'main' && isEarlierHook(pod, one.pod))
  const waits = hooks.map((hook): Wait => [hook, 'completed_successfully'])
  if (!workload.isOrdered || previous?.pod.workload !== workload) return waits
  if (previous.probe?.kind === 'exec') return [...waits, [previous, 'healthy']]
  if (previous.probe !== undefined)
    remark(
      'pods start in order, but do not wait until the previous one is ready, because that needs an exec probe',
      workload.name,
    )
  return [...waits, [previous, 'started']]
}

/**
 * Helm completes the pre-install hooks before it creates anything else. It runs the hooks of one phase by rising
 * weight.
 */
const isEarlierHook = (hook: Pod, pod: Pod): boolean => {
  const [first, second] = [rankInHelm(hook), rankInHelm(pod)]
  if (!hook.workload.isJob || first.phase === 'main') return false
  return first.phase === second.phase ? first.weight < second.weight : first.phase === 'pre'
}

const rankInHelm = ({ workload: { object } }: Pod) => {
  const hooks = listHooks(object)
  const hookPhase = hooks.includes('pre-install') ? 'pre' : 'post'
  return {
    phase: hooks.length === 0 ? 'main' : hookPhase,
    weight: Number(object.annotations['helm.sh/hook-weight']) || 0,
  }
}

const describeContainer = (
  one: TranslatedContainer,
  all: readonly TranslatedContainer[],
  services: readonly Service[],
): PodContainer => {
  const { name, pod, kind, container, folders, texts, probe } = one
  const { workload } = pod
  const main = all.find((other) => other.name === pod.name)!
  const data = chooseDataFolder(
    main.folders,
    all.flatMap((other) => (other.pod === pod && other.kind === 'init' ? [] : other.folders)),
  )
  const isJobPart = workload.isJob && workload.spec.containers.includes(container)
  const { fsGroup } = workload.spec.securityContext
  return {
    pod: pod.name,
    group: kind === 'main' ? workload.name : name,
    isRestarted: workload.isRestarted,
    dataFolder: kind === 'main' ? data?.to : undefined,
    probe,
    settings: {
      // Kubernetes runs only its own probes.
      ignoresImageHealth: true,
      texts,
      volumes: folders.filter((folder) => folder !== data).map((folder) => toVolumeMount(folder, data)),
      emptyVolumes: fsGroup === undefined ? {} : { gid: fsGroup },
      ...(kind === 'main' ? { portRedirects: listRedirects(pod, services) } : { joins: pod.name }),
      ...(kind === 'init' && { isOneShot: true }),
      ...(isJobPart && (workload.cron ?? { isOneShot: true })),
    },
  }
}

const listCalls = (all: readonly TranslatedContainer[], services: readonly Service[]): readonly Dependency[] => {
  const calls = new Map<string, Dependency>()
  for (const { pod, configuration } of all.filter(({ kind }) => kind !== 'init')) {
    // A host name follows `//`, `@`, `=`, a comma or a space. So `redis://cache/db` names only `cache`.
    const matches = configuration.matchAll(/(?<=^|\/\/|[@=,\s"'])[a-z\d-]+(?![\w-]|:\/\/)/g)
    const hosts = new Set(Array.from(matches, ([host]) => host))
    const behindServices = services.flatMap(({ name, pods }) => (hosts.has(name) && !pods.includes(pod) ? pods : []))
    const named = services.flatMap(({ pods }) => pods.filter(({ hostname }) => hosts.has(hostname)))
    for (const { workload } of [...behindServices, ...named])
      if (workload !== pod.workload)
        calls.set(`${pod.workload.name} ${workload.name}`, {
          from: pod.workload.name,
          to: workload.name,
        })
  }
  return [...calls.values()]
}
