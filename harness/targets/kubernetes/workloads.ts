/** Lists the pods that Kubernetes' controllers would create. The pods of `web` are `web-0`, `web-1`, and so on. */
import { omitUndefined } from '../../../results/defined.ts'
import { findNextStart } from '../../base/cron.ts'
import { messageOf } from '../../base/errors.ts'
import type { CronSchedule } from '../../plugin/container.ts'
import type { ManifestObject, ManifestValue } from './objects.ts'
import { type Container, controllerSchema, cronJobSchema, nameSchema, type PodTemplate, podSchema } from './schema.ts'

export interface Workload {
  readonly object: ManifestObject
  readonly name: string
  readonly namespace: string
  readonly spec: PodTemplate['spec']
  /** The place of `spec`. */
  readonly place: ManifestValue
  /** The name of its service account. */
  readonly account: string
  /** Whether its pods run to completion. */
  readonly isJob: boolean
  readonly isRestarted: boolean
  /** When the pods of a CronJob start, and how often they are tried again. */
  readonly cron?: { readonly schedule: CronSchedule; readonly maxRestarts: number }
  /** Whether each pod waits until the previous one is ready. */
  readonly isOrdered: boolean
  /** The names of the volumes for which each pod gets its own claim. */
  readonly claimTemplates: readonly string[]
}

export interface Pod extends Readonly<PodTemplate['metadata']> {
  readonly name: string
  readonly hostname: string
  /** The Service under whose name the pod has a DNS name. */
  readonly subdomain: string | undefined
  /** The pod's number in an indexed Job. */
  readonly completionIndex?: number
  readonly workload: Workload
}

const CONTROLLERS = ['Deployment', 'StatefulSet', 'ReplicaSet', 'DaemonSet', 'Job', 'CronJob']

/** Kubernetes' default. */
const BACKOFF_LIMIT = 6

export const isWorkload = ({ kind }: ManifestObject): boolean => kind === 'Pod' || CONTROLLERS.includes(kind)

/** @throws UsageError for an invalid field */
export const listPods = (object: ManifestObject): readonly Pod[] => {
  const { kind, name, place, value } = object
  place.at('metadata', 'name').parse(nameSchema, name)
  if (kind === 'Pod') {
    const template = place.parse(podSchema, value)
    const { restartPolicy = 'Always' } = template.spec
    const traits = { isJob: restartPolicy !== 'Always', isRestarted: restartPolicy !== 'Never' }
    return [describePod(name, template, { ...describeWorkload(object, template, place), ...traits })]
  }
  if (kind !== 'CronJob') return listControlledPods(object, place, value)
  const { jobTemplate, suspend, ...times } = place.parse(cronJobSchema, value).spec
  const schedule = { cron: times.schedule, ...omitUndefined({ timeZone: times.timeZone }) }
  try {
    findNextStart(schedule, 0)
  } catch (error) {
    const found = JSON.stringify(Object.values(schedule).join(' '))
    throw place
      .at('spec', 'schedule')
      .error(`found ${found}, expected five fields of cron and a known time zone: ${messageOf(error)}`)
  }
  return suspend ? [] : listControlledPods(object, place.at('spec', 'jobTemplate'), jobTemplate, schedule)
}

/** A pod's main container and its sidecars. */
export const listRunningContainers = ({ spec }: Workload): readonly Container[] => [
  ...spec.containers,
  ...spec.initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always'),
]

const listControlledPods = (
  object: ManifestObject,
  place: ManifestValue,
  value: unknown,
  schedule?: CronSchedule,
): readonly Pod[] => {
  const { kind, name } = object
  const { spec } = place.parse(controllerSchema, value)
  const { template, replicas = 1, backoffLimit = BACKOFF_LIMIT } = spec
  const isJob = kind.endsWith('Job')
  const workload: Workload = {
    ...describeWorkload(object, template, place.at('spec', 'template')),
    ...(schedule && { cron: { schedule, maxRestarts: backoffLimit } }),
    isJob,
    isRestarted: backoffLimit !== 0,
    isOrdered: kind === 'StatefulSet' && spec.podManagementPolicy !== 'Parallel',
    claimTemplates: spec.volumeClaimTemplates.map(({ metadata }) => metadata.name),
  }
  const count = isJob ? (spec.completions ?? spec.parallelism ?? 1) : replicas
  return Array.from({ length: spec.suspend ? 0 : count }, (_, nth) => {
    if (kind !== 'StatefulSet') {
      const pod = describePod(count === 1 ? name : `${name}-${nth}`, template, workload)
      return spec.completionMode === 'Indexed' ? { ...pod, completionIndex: nth } : pod
    }
    const ordinal = (spec.ordinals.start ?? 0) + nth
    const pod = describePod(`${name}-${ordinal}`, template, workload)
    const added = {
      'statefulset.kubernetes.io/pod-name': pod.name,
      'apps.kubernetes.io/pod-index': String(ordinal),
    }
    return {
      ...pod,
      hostname: pod.name,
      subdomain: spec.serviceName,
      labels: { ...pod.labels, ...added },
    }
  })
}

const describeWorkload = (object: ManifestObject, { spec }: PodTemplate, template: ManifestValue) => ({
  object,
  name: object.name,
  namespace: object.namespace,
  spec,
  place: template.at('spec'),
  account: spec.serviceAccountName || spec.serviceAccount || 'default',
  isOrdered: false,
  claimTemplates: [],
})

const describePod = (name: string, { metadata, spec }: PodTemplate, workload: Workload): Pod => ({
  ...metadata,
  name,
  hostname: spec.hostname ?? name,
  subdomain: spec.subdomain,
  workload,
})
