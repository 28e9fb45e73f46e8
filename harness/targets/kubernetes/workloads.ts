/** Lists the pods that Kubernetes' controllers would create. The pods of `web` are `web-0`, `web-1`, and so on. */
import type { ManifestObject, ManifestValue } from './objects.ts'
import { controllerSchema, nameSchema, type PodTemplate, podSchema } from './schema.ts'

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

const CONTROLLERS = ['Deployment', 'StatefulSet', 'ReplicaSet', 'DaemonSet', 'Job']

export const isWorkload = ({ kind }: ManifestObject): boolean =>
  kind === 'Pod' || CONTROLLERS.includes(kind)

/** @throws UsageError for an invalid field */
export const listPods = (object: ManifestObject): readonly Pod[] => {
  const { kind, name, place, value } = object
  place.at('metadata', 'name').parse(nameSchema, name)
  if (kind === 'Pod') {
    const template = place.parse(podSchema, value)
    const { restartPolicy = 'Always' } = template.spec
    const traits = { isJob: restartPolicy !== 'Always', isRestarted: restartPolicy !== 'Never' }
    return [
      describePod(name, template, { ...describeWorkload(object, template, place), ...traits }),
    ]
  }
  const { spec } = place.parse(controllerSchema, value)
  const { template, replicas = 1 } = spec
  const isJob = kind === 'Job'
  const workload: Workload = {
    ...describeWorkload(object, template, place.at('spec', 'template')),
    isJob,
    isRestarted: spec.backoffLimit !== 0,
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

const describeWorkload = (
  object: ManifestObject,
  { spec }: PodTemplate,
  template: ManifestValue,
) => ({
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
