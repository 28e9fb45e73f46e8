/** Decides which objects schism runs, which it ignores, and which it refuses because they need a real cluster. */
import type { ManifestObject } from './objects.ts'
import { accountSchema, bindingSchema, type Container, roleSchema } from './schema.ts'
import type { Workload } from './workloads.ts'

/**
 * Adds a line that is shown before the run.
 * @param about the workload that it concerns
 * @param ignored the settings that it names, if the run lacks them
 */
export type AddNotice = (line: string, about?: string, ignored?: readonly string[]) => void

const words = (text: string): readonly string[] => text.split(/\s+/)

/** Kubernetes' own API groups for the kinds below. A custom resource may have the same kind in another group. */
const BUILT_IN_GROUP = /^(|apps|batch|policy|autoscaling|extensions|.*\.k8s\.io)$/

const USED =
  words(`Deployment StatefulSet ReplicaSet DaemonSet Job CronJob Pod Service ConfigMap Secret PersistentVolumeClaim
  ServiceAccount Role ClusterRole RoleBinding ClusterRoleBinding`)

/** The pods run without these. */
const IGNORED = words(`Ingress IngressClass NetworkPolicy PodDisruptionBudget HorizontalPodAutoscaler Namespace
  PersistentVolume StorageClass PriorityClass RuntimeClass PodSecurityPolicy ResourceQuota LimitRange Endpoints EndpointSlice`)

/** Custom resources for monitoring, autoscaling and traffic from outside. */
const IGNORED_GROUPS =
  words(`monitoring.coreos.com monitoring.googleapis.com operator.victoriametrics.com autoscaling.k8s.io
  keda.sh gateway.networking.k8s.io route.openshift.io security.openshift.io traefik.io cilium.io`)

/**
 * Returns the objects that `helm install` would create and that affect the pods.
 * @throws UsageError for one that needs a cluster
 */
export const selectObjects = (all: readonly ManifestObject[], remark: AddNotice): readonly ManifestObject[] => {
  const ignored = new Set<string>()
  const used = all.filter((object) => {
    const { group, kind, name, place } = object
    const hooks = listHooks(object)
    const isBuiltIn = BUILT_IN_GROUP.test(group)
    if (hooks.length > 0 && !hooks.some((hook) => hook.endsWith('-install'))) {
      if (kind === 'Job' || kind === 'Pod') ignored.add(`${kind}/${name} (Helm hook ${hooks[0]})`)
    } else if (isBuiltIn && USED.includes(kind)) return true
    else if (IGNORED_GROUPS.includes(group) || (isBuiltIn && IGNORED.includes(kind))) ignored.add(kind)
    else if (isBuiltIn)
      throw place.error('needs the Kubernetes API server, which schism does not run; leave it out of the manifests')
    else
      throw place.error(
        `a custom resource of ${group} needs its operator, which schism does not run; expected the workloads themselves`,
      )
    return false
  })
  if (ignored.size > 0) remark(`ignored: ${[...ignored].join(', ')}`, undefined, [...ignored])
  return used
}

export const listHooks = ({ annotations }: ManifestObject): readonly string[] =>
  annotations['helm.sh/hook']?.split(',').map((hook) => hook.trim()) ?? []

export const findObject = (objects: readonly ManifestObject[], kind: string, namespace: string, name: string) =>
  objects.find(
    (one) => one.kind === kind && one.name === name && (one.namespace === namespace || kind === 'ClusterRole'),
  )

/** @throws UsageError if the workload's pods would not behave as they do in a cluster */
export const checkWorkload = (workload: Workload, objects: readonly ManifestObject[]): void => {
  const { spec, place } = workload
  for (const key of ['hostNetwork', 'hostPID', 'hostIPC'] as const)
    if (spec[key]) throw place.at(key).error('containers are isolated from this machine; expected false')
  for (const key of ['initContainers', 'containers'] as const)
    spec[key].forEach(({ securityContext, volumeDevices }, at) => {
      if (securityContext.privileged)
        throw place
          .at(key, at, 'securityContext', 'privileged')
          .error('schism starts no privileged containers; expected false')
      if (volumeDevices.length > 0)
        throw place.at(key, at, 'volumeDevices').error('containers get no block devices; expected volumeMounts')
    })
  refuseApiRights(workload, objects)
}

/** A role shows that a pod calls the API server, for example to find its peers. Without a token, it cannot. */
const refuseApiRights = ({ spec, place, namespace, account }: Workload, objects: readonly ManifestObject[]): void => {
  const declared = findObject(objects, 'ServiceAccount', namespace, account)
  const byDefault = declared?.place.parse(accountSchema, declared.value).automountServiceAccountToken
  if ((spec.automountServiceAccountToken ?? byDefault) === false) return
  for (const binding of objects.filter(({ kind }) => kind.endsWith('RoleBinding'))) {
    const { roleRef, subjects } = binding.place.parse(bindingSchema, binding.value)
    const isBound = subjects.some(
      (one) =>
        one.kind === 'ServiceAccount' && one.name === account && (one.namespace ?? binding.namespace) === namespace,
    )
    const role = findObject(objects, roleRef.kind, binding.namespace, roleRef.name)
    const rights = isBound ? describeRights(role, roleRef.name) : undefined
    if (rights !== undefined)
      throw place
        .at('serviceAccountName')
        .error(
          `needs the Kubernetes API server, which schism does not run: ${binding.kind}/${binding.name} lets it ${rights}; ` +
            'if the pod works without that, leave the binding out',
        )
  }
}

/** The verb `use` only admits a pod under a security policy, so it does not count. */
const describeRights = (role: ManifestObject | undefined, name: string): string | undefined => {
  if (role === undefined) return name.startsWith('system:openshift:scc:') ? undefined : `act as ${name}`
  const rule = role.place.parse(roleSchema, role.value).rules.find(({ verbs }) => verbs.some((verb) => verb !== 'use'))
  return rule && `${rule.verbs.join(', ')} ${rule.resources.join(', ')}`.trim()
}

const IGNORED_FIELDS: Readonly<Record<string, (container: Container) => boolean>> = {
  livenessProbe: ({ livenessProbe }) => livenessProbe,
  resources: ({ resources }) => Object.keys({ ...resources.limits, ...resources.requests }).length > 0,
  readOnlyRootFilesystem: ({ securityContext }) => securityContext.readOnlyRootFilesystem === true,
  postStart: ({ lifecycle }) => lifecycle.postStart,
  preStop: ({ lifecycle }) => lifecycle.preStop,
}

export const warnIgnoredFields = ({ spec, name }: Workload, remark: AddNotice): void => {
  const containers = [...spec.initContainers, ...spec.containers]
  const keys = Object.entries(IGNORED_FIELDS).flatMap(([key, isSet]) => (containers.some(isSet) ? key : []))
  if (keys.length > 0)
    remark(
      `ignored: ${keys.join(', ')}`,
      name,
      keys.map((key) => `${key} of ${name}`),
    )
}
