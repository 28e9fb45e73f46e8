/**
 * Gives pods the names and ports that Services would give them. A Service has no address of its own here: its name
 * resolves to the addresses of its pods, and each pod redirects the Service's ports to their target ports.
 */
import type { PortRedirect } from '../../plugin/container.ts'
import type { ManifestObject } from './objects.ts'
import { nameSchema, networkServiceSchema } from './schema.ts'
import type { AddNotice } from './support.ts'
import { listRunningContainers, type Pod } from './workloads.ts'

export type Service = ReturnType<typeof readServices>[number]

/** @throws UsageError for an invalid field, or if two namespaces have a Service of the same name */
export const readServices = (objects: readonly ManifestObject[], pods: readonly Pod[], remark: AddNotice) => {
  const found = objects.filter(({ kind }) => kind === 'Service')
  const services = found.map(({ name, namespace, place, value }, at) => {
    place.at('metadata', 'name').parse(nameSchema, name)
    if (found.findIndex((other) => other.name === name) < at)
      throw place.error(
        'another namespace has a Service of this name; expected distinct names, because all pods share one network',
      )
    const { clusterIP, selector, ports } = place.parse(networkServiceSchema, value).spec
    const wanted = Object.entries(selector)
    const selects = ({ labels, workload }: Pod): boolean =>
      // A Job often has the labels of its chart's servers. Kubernetes drops a finished pod from DNS, which schism
      // cannot do.
      !workload.isJob && workload.namespace === namespace && wanted.every(([key, label]) => labels[key] === label)
    return {
      name,
      namespace,
      place,
      ports,
      isHeadless: clusterIP === 'None',
      pods: wanted.length === 0 ? [] : pods.filter(selects),
    }
  })
  const unused = services.filter((service) => service.pods.length === 0).map(({ name }) => name)
  if (unused.length > 0) remark(`these Services select no pod, so their names do not resolve: ${unused.join(', ')}`)
  return services
}

/** The forms of a name that a pod's DNS search path accepts. The last one is fully qualified. */
const listForms = (name: string, namespace: string): readonly string[] =>
  ['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.cluster.local`].map((rest) => name + rest)

export const listDnsNames = (pod: Pod, services: readonly Service[]): readonly string[] =>
  services
    .filter(({ pods }) => pods.includes(pod))
    .flatMap(({ name, namespace }) => [
      ...listForms(name, namespace),
      ...(pod.subdomain === name ? listForms(`${pod.hostname}.${name}`, namespace) : []),
    ])

/** The domain that `hostname -f` appends to the host name, if there is one. */
export const findDomain = ({ subdomain, workload }: Pod): string | undefined =>
  subdomain && listForms(subdomain, workload.namespace).at(-1)

const listDeclaredPorts = ({ workload }: Pod) => listRunningContainers(workload).flatMap(({ ports }) => ports)

/** Returns the number of a port, or undefined if the pod has no port of that name. */
export const findPort = (pod: Pod, port: string | number): number | undefined =>
  typeof port === 'number' ? port : listDeclaredPorts(pod).find(({ name }) => name === port)?.containerPort

const listRoutes = (pod: Pod, services: readonly Service[]) =>
  services
    .filter(({ pods }) => pods.includes(pod))
    .flatMap(({ ports, place, isHeadless }) =>
      ports.flatMap(({ port, targetPort = port, protocol }, at) => {
        const to = findPort(pod, targetPort)
        if (to === undefined) return []
        // Clients of a headless Service connect to the pods directly, so its `port` has no effect.
        const route: PortRedirect = {
          protocol: protocol === 'UDP' ? 'udp' : 'tcp',
          from: isHeadless ? to : port,
          to,
        }
        return { route, place: place.at('spec', 'ports', at) }
      }),
    )

/** The TCP ports on which a pod listens, according to its containers and its Services. */
export const listPorts = (pod: Pod, services: readonly Service[]): readonly number[] => {
  const declared = listDeclaredPorts(pod).filter(({ protocol = 'TCP' }) => protocol === 'TCP')
  const targets = listRoutes(pod, services).flatMap(({ route }) => (route.protocol === 'tcp' ? route.to : []))
  return [...new Set([...targets, ...declared.map(({ containerPort }) => containerPort)])]
}

/** @throws UsageError if one port of the pod would have to lead to two places */
export const listRedirects = (pod: Pod, services: readonly Service[]): readonly PortRedirect[] => {
  const routes = listRoutes(pod, services)
  const redirects = new Map<string, PortRedirect>()
  for (const { route, place } of routes) {
    const { protocol, from, to } = route
    if (from === to) continue
    const key = `${protocol} ${from}`
    const isTaken = protocol === 'tcp' && listPorts(pod, services).includes(from)
    if (isTaken || (redirects.get(key) ?? route).to !== to)
      throw place.error(
        `port ${from} leads to port ${to} of ${pod.name}, which uses ${from} for something else; ` +
          'expected another port, because a Service shares the address of its pods',
      )
    redirects.set(key, route)
  }
  return [...redirects.values()]
}

/** The variables by which Kubernetes announces the Services of a namespace. They hold a name instead of an address. */
export const listServiceVariables = (
  { workload }: Pod,
  services: readonly Service[],
): readonly (readonly [string, string])[] => {
  if (workload.spec.enableServiceLinks === false) return []
  const capitalize = (name: string): string => name.toUpperCase().replaceAll('-', '_')
  return services.flatMap(({ name, namespace, isHeadless, ports }) => {
    if (isHeadless || namespace !== workload.namespace || ports.length === 0) return []
    const prefix = `${capitalize(name)}_SERVICE`
    return [
      [`${prefix}_HOST`, name] as const,
      [`${prefix}_PORT`, String(ports[0]!.port)] as const,
      ...ports.flatMap((one) =>
        one.name ? [[`${prefix}_PORT_${capitalize(one.name)}`, String(one.port)] as const] : [],
      ),
    ]
  })
}
