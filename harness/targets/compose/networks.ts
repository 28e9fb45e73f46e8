/**
 * Chooses one of the compose file's networks for the run, with its subnet and the services' fixed addresses. A node is
 * on only one network, so if there are several, schism takes the network in which the most services have a fixed
 * address.
 */
import { omitUndefined } from '../../../results/defined.ts'
import { parseCidr, rangesOverlap } from '../../base/addresses.ts'
import type { FixedAddresses, NetworkPlan } from '../../plugin/container.ts'
import type { ComposeProject } from './read.ts'

interface Participant {
  readonly service: string
  readonly name: string
}

/**
 * Plans the run's subnet and fixed addresses. `services` must be the list whose subnets were checked with
 * `listSubnets`.
 */
export const planNetwork = (
  file: ComposeProject,
  participants: readonly Participant[],
  services: readonly string[] = [...new Set(participants.map(({ service }) => service))],
): NetworkPlan => {
  const { main, all } = networksOf(file, services)
  const { ipv4, ipv6 } = subnetsOf(file, services, main)
  const isFirst = ({ service }: Participant, at: number): boolean =>
    participants.findIndex((one) => one.service === service) === at
  return {
    ipv6: all.some((name) => file.network(name).enable_ipv6 === true),
    ...omitUndefined({
      ipv4Subnet: ipv4?.subnet,
      ipv4Gateway: ipv4?.gateway,
      ipv6Subnet: ipv6?.subnet,
    }),
    // A fixed address can go to only one container, so the service's first replica gets it.
    fixed: Object.fromEntries(
      participants.filter(isFirst).map(({ service, name }) => [name, addressesIn(file, service, main)]),
    ),
  }
}

/** Lists the compose file's subnets that the host will route to the containers. */
export const listSubnets = (
  file: ComposeProject,
  services: readonly string[],
): readonly { readonly network: string; readonly subnet: string }[] => {
  const { ipv4Subnet, ipv6Subnet, ipv6 } = planNetwork(file, [], services)
  const { main: network } = networksOf(file, services)
  return [ipv4Subnet, ipv6 ? ipv6Subnet : undefined].flatMap((subnet) =>
    subnet === undefined ? [] : [{ network, subnet }],
  )
}

/** Tells the user how the run's network differs from the file. @throws UsageError for an invalid subnet or address */
export const reportNetworkDifferences = (file: ComposeProject, services: readonly string[]): void => {
  const { main, all } = networksOf(file, services)
  const { ipv4 } = subnetsOf(file, services, main)
  if (services.some((service) => addressesIn(file, service, main).ipv4 !== undefined))
    file.remark(
      `networks.${main}: containers get the addresses in ipv4_address, so no other network may use ${ipv4!.subnet} during the run`,
    )
  if (all.length === 1) return
  file.remarkIgnored(
    'separate networks',
    `networks ${all.join(', ')}: all containers share one network, with the addresses of ${main}`,
  )
  for (const service of services)
    for (const name of all.filter((one) => one !== main))
      for (const address of Object.values(addressesIn(file, service, name)))
        file.remarkIgnored(
          `the address ${address}`,
          `address ${address} is ignored: each container only has its address in network ${main}`,
          service,
        )
}

interface Subnet {
  readonly subnet: string
  readonly gateway?: string | undefined
}

/** Returns a network's subnets. If the file gives no IPv4 subnet, uses the /24 of the first fixed address. */
const subnetsOf = (
  file: ComposeProject,
  services: readonly string[],
  network: string,
): { readonly ipv4: Subnet | undefined; readonly ipv6: Subnet | undefined } => {
  const named = (file.network(network).ipam?.config ?? []).flatMap(({ subnet, gateway }) =>
    subnet === undefined ? [] : [{ subnet, gateway }],
  )
  const given = services.flatMap((service) => {
    const { ipv4 } = addressesIn(file, service, network)
    return ipv4 === undefined ? [] : [{ service, ipv4 }]
  })
  const [first] = given
  const ipv4 =
    named.find(({ subnet }) => !subnet.includes(':')) ??
    (first === undefined ? undefined : { subnet: first.ipv4.replace(/\d+$/, '0/24') })
  const range = ipv4 === undefined ? undefined : parseCidr(ipv4.subnet)
  if (ipv4 !== undefined && range === undefined)
    throw file.errorAt(
      ['networks', network, 'ipam', 'config'],
      `subnet ${ipv4.subnet}: expected one such as 172.28.0.0/16`,
    )
  for (const { service, ipv4: address } of given)
    if (!rangesOverlap(range!, parseCidr(address)!))
      throw file.errorAt(
        ['services', service, 'networks', network, 'ipv4_address'],
        `${address} is not in ${ipv4!.subnet}`,
      )
  return { ipv4, ipv6: named.find(({ subnet }) => subnet.includes(':')) }
}

/** Lists the networks of these services, and picks the main network. The run uses only the main network's addresses. */
const networksOf = (
  file: ComposeProject,
  services: readonly string[],
): { readonly main: string; readonly all: readonly string[] } => {
  const all = [...new Set(services.flatMap((service) => namesOf(file, service)))]
  const given = (network: string): number =>
    services.filter((service) => Object.keys(addressesIn(file, service, network)).length > 0).length
  const [main = 'default'] = all.toSorted((a, b) => given(b) - given(a))
  return { main, all }
}

const namesOf = (file: ComposeProject, service: string): readonly string[] => {
  const names = Object.keys(file.service(service).networks ?? {})
  return names.length === 0 ? ['default'] : names
}

const addressesIn = (file: ComposeProject, service: string, network: string): FixedAddresses => {
  const { ipv4_address: ipv4, ipv6_address: ipv6 } = file.service(service).networks?.[network] ?? {}
  return omitUndefined({ ipv4, ipv6 })
}
