/** Translates one container of a pod into a service of a compose file. */
import { omitUndefined } from '../../../results/defined.ts'
import type { YamlMap } from '../compose/merge.ts'
import type { Probe } from './probes.ts'
import { findPort, listServiceVariables, type Service } from './services.ts'
import { POD_ADDRESS } from './spec.ts'
import { type ContainerContext, expand, readEnvironment, type Variables } from './values.ts'
import { type Mounts, readMounts, SHARED_MEMORY } from './volumes.ts'

/** The pod's first container is its main one. A sidecar is any other, or an init container that is always restarted. */
export type ContainerKind = 'main' | 'sidecar' | 'init'

export interface TranslatedContainer extends ContainerContext, Mounts {
  /** The name of its service. */
  readonly name: string
  readonly kind: ContainerKind
  /** The fields that do not depend on other containers. */
  readonly fields: YamlMap
  /** Its arguments, variables and files, in which it may name other pods. */
  readonly configuration: string
  readonly probe: Probe | undefined
}

/** The default of Kubernetes. */
const DEFAULT_GRACE_S = 30

/** @param initNumber counts the pod's init containers from 1; absent for the others */
export const translateContainer = (
  context: ContainerContext,
  services: readonly Service[],
  initNumber?: number,
): TranslatedContainer => {
  const { pod, container } = context
  const { spec, isJob } = pod.workload
  const given = new Map(listServiceVariables(pod, services))
  if (pod.completionIndex !== undefined) given.set('JOB_COMPLETION_INDEX', String(pod.completionIndex))
  const variables = readEnvironment(context, given)
  const command = container.command.map((word) => expand(word, variables))
  const args = container.args.map((word) => expand(word, variables))
  const mounts = readMounts(context, variables)
  const isInit = initNumber !== undefined && container.restartPolicy !== 'Always'
  const kind = isInit ? 'init' : container === spec.containers[0] ? 'main' : 'sidecar'
  const probe = isInit || isJob ? undefined : readProbe(context, variables)
  const fields = omitUndefined({
    image: container.image,
    entrypoint: command.length > 0 ? command : undefined,
    command: args,
    environment: Object.fromEntries(variables),
    working_dir: container.workingDir || undefined,
    ...describeRights(context),
    sysctls: Object.fromEntries(spec.securityContext.sysctls.map(({ name, value }) => [name, value])),
    extra_hosts: spec.hostAliases.flatMap(({ ip, hostnames }) => hostnames.map((name) => `${name}:${ip}`)),
    shm_size: container.volumeMounts.some(({ mountPath }) => mountPath === SHARED_MEMORY) ? '1g' : undefined,
    stop_grace_period: `${spec.terminationGracePeriodSeconds ?? DEFAULT_GRACE_S}s`,
    stdin_open: container.stdin,
    tty: container.tty,
    healthcheck: probe?.kind === 'exec' ? { test: ['CMD', ...probe.argv] } : undefined,
  })
  const own = [...variables].flatMap(([name, value]) => (given.has(name) ? [] : value))
  const configuration = [...command, ...args, ...own, ...mounts.texts.map(({ text }) => text)].join('\n')
  const name = pod.name + { main: '', sidecar: `-${container.name}`, init: `-init${initNumber}` }[kind]
  return { ...context, ...mounts, name, kind, fields, configuration, probe }
}

const describeRights = ({ pod, container }: ContainerContext): YamlMap => {
  const shared = pod.workload.spec.securityContext
  const { runAsUser = shared.runAsUser, runAsGroup = shared.runAsGroup, capabilities } = container.securityContext
  // Docker cannot set the primary group without the user. If only `runAsGroup` is given, it becomes a supplementary
  // group.
  const groups = [shared.fsGroup, ...shared.supplementalGroups, runAsUser === undefined ? runAsGroup : undefined]
  return {
    ...(runAsUser !== undefined && {
      user: runAsGroup === undefined ? `${runAsUser}` : `${runAsUser}:${runAsGroup}`,
    }),
    group_add: [...new Set(groups)].filter((group) => group !== undefined),
    cap_add: capabilities.add,
    cap_drop: capabilities.drop,
  }
}

/** Reads the readiness probe, or else the startup probe. Of a gRPC probe, schism checks only that the port is open. */
const readProbe = ({ pod, container, place }: ContainerContext, variables: Variables): Probe | undefined => {
  const key = container.readinessProbe ? 'readinessProbe' : 'startupProbe'
  const { exec, httpGet, tcpSocket, grpc } = container[key] ?? {}
  if (exec !== undefined) {
    // Probes are planned before the pod has an address. Kubernetes does not expand the address in a probe either.
    const known = new Map([...variables].filter(([, value]) => !value.includes(POD_ADDRESS)))
    return { kind: 'exec', argv: exec.command.map((word) => expand(word, known)) }
  }
  const target = httpGet ?? tcpSocket ?? grpc
  if (target === undefined) return undefined
  const port = findPort(pod, target.port)
  if (port === undefined)
    throw place
      .at(key)
      .error(`the container has no port ${JSON.stringify(target.port)}; expected a number, or a name from "ports"`)
  if (httpGet === undefined) return { kind: 'tcp', port }
  return {
    kind: httpGet.scheme === 'HTTPS' ? 'https' : 'http',
    port,
    path: (httpGet.path ?? '').replace(/^\/?/, '/'),
    headers: Object.fromEntries(httpGet.httpHeaders.map(({ name, value }) => [name, value])),
  }
}
