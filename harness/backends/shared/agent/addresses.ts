/** What network rules match. */

export interface Addresses {
  readonly ipv4: string
  readonly ipv6: string | undefined
}

/** Both ends are included. */
export type PortRange = readonly [first: number, last: number]

/** Confines rules to some ports, where nodes share their network with other programs. */
export interface PortScope {
  /** Rules apply only to TCP and UDP packets from or to these ports. The ranges do not overlap. */
  readonly ports: readonly PortRange[]
  /** They never apply to these TCP ports, whatever the port of the other end is. */
  readonly spared: readonly number[]
}

export const formatPortRange = ([first, last]: PortRange, separator = '-'): string =>
  first === last ? `${first}` : `${first}${separator}${last}`
