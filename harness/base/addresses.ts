/** Ranges of IPv4 addresses (`a.b.c.d/len`) as numbers. */

export interface AddressRange {
  readonly first: number
  readonly last: number
}

/** Parses a range in CIDR notation, such as `10.0.0.0/24`. Returns undefined for any other text. */
export const parseCidr = (cidr: string): AddressRange | undefined => {
  const [address = '', length = '32'] = cidr.split('/')
  const value = parseIpv4(address)
  if (value === undefined || !/^\d+$/.test(length) || Number(length) > 32) return undefined
  const size = 2 ** (32 - Number(length))
  const first = value - (value % size)
  return { first, last: first + size - 1 }
}

export const parseIpv4 = (address: string): number | undefined => {
  const bytes = address.split('.').map(Number)
  if (bytes.length !== 4 || bytes.some((byte) => !(byte >= 0 && byte <= 255))) return undefined
  return bytes.reduce((sum, byte) => sum * 256 + byte, 0)
}

export const formatIpv4 = (value: number): string =>
  [24, 16, 8, 0].map((bits) => Math.floor(value / 2 ** bits) % 256).join('.')

export const rangesOverlap = (a: AddressRange, b: AddressRange): boolean => a.first <= b.last && b.first <= a.last
