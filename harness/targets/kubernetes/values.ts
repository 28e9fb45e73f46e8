/** Resolves the values that a container gets from ConfigMaps, Secrets and its own pod, and builds its environment. */
import { isUtf8 } from 'node:buffer'
import { createHash } from 'node:crypto'
import { addSecret } from '../../base/secrets.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import type { ManifestObject, ManifestValue } from './objects.ts'
import { type Container, type DownwardValue, dataSchema } from './schema.ts'
import { POD_ADDRESS } from './spec.ts'
import { findObject } from './support.ts'
import type { Pod } from './workloads.ts'

/** One container of one pod. */
export interface ContainerContext {
  readonly objects: readonly ManifestObject[]
  readonly pod: Pod
  readonly container: Container
  readonly place: ManifestValue
}

type DataKind = 'ConfigMap' | 'Secret'

interface Reference {
  readonly name: string
  readonly optional?: boolean | undefined
}

/**
 * Reads entries of a ConfigMap or a Secret, and registers those of a Secret for masking.
 * @param keys the wanted entries; default: all
 * @throws UsageError if the object or a key is missing and not optional
 */
export const readData = (
  { objects, pod }: ContainerContext,
  kind: DataKind,
  { name, optional, keys }: Reference & { readonly keys?: readonly string[] | undefined },
  place: ManifestValue,
): ReadonlyMap<string, string> => {
  const object = findObject(objects, kind, pod.workload.namespace, name)
  if (object === undefined) {
    if (optional) return new Map()
    throw place.error(
      `the manifests have no ${kind} ${JSON.stringify(name)}; add a file that defines it with another --compose`,
    )
  }
  const all = decodeData(object)
  const entries = (keys ?? [...all.keys()]).flatMap((key) => {
    const bytes = all.get(key)
    if (bytes === undefined && optional) return []
    if (bytes === undefined)
      throw place.error(`${kind}/${name} has no key ${JSON.stringify(key)}${formatDidYouMean(key, [...all.keys()])}`)
    if (!isUtf8(bytes))
      throw place.error(`${key} of ${kind}/${name} is binary, expected text; put the file into the image`)
    if (kind === 'Secret') addSecret(bytes.toString())
    return [[key, bytes.toString()] as const]
  })
  return new Map(entries)
}

const decodeData = ({ kind, place, value }: ManifestObject): ReadonlyMap<string, Buffer> => {
  const { data, binaryData, stringData } = place.parse(dataSchema, value)
  const [encoded, plain] = kind === 'Secret' ? [data, stringData] : [binaryData, data]
  const decode = (entries: typeof data, encoding: BufferEncoding) =>
    Object.entries(entries).map(([key, text]) => [key, Buffer.from(text, encoding)] as const)
  return new Map([...decode(encoded, 'base64'), ...decode(plain, 'utf8')])
}

/** Reads a field of the pod or a resource of the container. @throws UsageError if schism does not know it */
export const readDownwardApiValue = (
  { pod, container }: ContainerContext,
  { fieldRef, resourceFieldRef }: DownwardValue,
  place: ManifestValue,
): string => {
  if (fieldRef !== undefined) return readField(pod, fieldRef.fieldPath, place.at('fieldRef', 'fieldPath'))
  if (resourceFieldRef === undefined)
    throw place.error('expected configMapKeyRef, secretKeyRef, fieldRef or resourceFieldRef')
  const { resource, divisor = '1' } = resourceFieldRef
  const [bound, name = ''] = resource.split('.')
  const { limits, requests } = container.resources
  const amount = bound === 'limits' ? (limits[name] ?? MACHINE[name]) : (requests[name] ?? limits[name])
  const value = Math.ceil(parseThousandths(amount ?? '0') / (parseThousandths(divisor) || 1000))
  if (Number.isNaN(value))
    throw place.error(`${resource} is ${JSON.stringify(amount)}, expected a quantity such as 500m or 2Gi`)
  return String(value)
}

/**
 * Without a limit, Kubernetes reports the size of the machine. These are fixed, so that a run repeats on other
 * machines.
 */
const MACHINE: Readonly<Record<string, string>> = {
  cpu: '2',
  memory: '4Gi',
  'ephemeral-storage': '16Gi',
}

/** Parses a quantity into thousandths, in which `100m` is an integer and divides without rounding errors. */
const parseThousandths = (quantity: string): number => {
  const [, digits, prefix, binary] = /^([\d.]+(?:e\d+)?)(?:([mkKMGTP])(i)?)?$/.exec(quantity) ?? []
  if (prefix === 'm') return Number(digits)
  const power = prefix === undefined ? 0 : 'KMGTP'.indexOf(prefix.toUpperCase()) + 1
  return Math.round(Number(digits) * 1000 * (binary ? 1024 : 1000) ** power)
}

const readField = (pod: Pod, path: string, place: ManifestValue): string => {
  const [, map, key] = /^metadata\.(labels|annotations)(?:\['(.*)'\])?$/.exec(path) ?? []
  if (map === 'labels' || map === 'annotations') {
    const entries = Object.entries(pod[map])
    if (key !== undefined) return new Map(entries).get(key) ?? ''
    return entries
      .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
      .toSorted()
      .join('\n')
  }
  const digest = createHash('sha256').update(pod.name).digest('hex')
  const fields = new Map([
    ['metadata.name', pod.name],
    ['metadata.namespace', pod.workload.namespace],
    ['metadata.uid', digest.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5')],
    ['spec.serviceAccountName', pod.workload.account],
    // Each pod fails independently, as if it had a machine of its own.
    ['spec.nodeName', pod.name],
    ...['podIP', 'podIPs', 'hostIP', 'hostIPs'].map((name) => [`status.${name}`, POD_ADDRESS] as const),
  ])
  const value = fields.get(path)
  if (value === undefined)
    throw place.error(`unknown field ${JSON.stringify(path)}${formatDidYouMean(path, [...fields.keys()])}`)
  return value
}

export type Variables = ReadonlyMap<string, string>

/** Replaces `$(NAME)` as Kubernetes does: an unknown name stays as it is, and `$$` stands for `$`. */
export const expand = (text: string, variables: Variables): string =>
  text.replaceAll(/\$\$|\$\(([^)]*)\)/g, (whole, name?: string) =>
    name === undefined ? '$' : (variables.get(name) ?? whole),
  )

/** Builds a container's environment. `env` overrides `envFrom`, which overrides the given variables. */
export const readEnvironment = (context: ContainerContext, given: Variables): Variables => {
  const { container, place } = context
  const variables = new Map(given)
  container.envFrom.forEach(({ prefix = '', configMapRef, secretRef }, at) => {
    const reference = configMapRef ?? secretRef
    if (reference === undefined) throw place.at('envFrom', at).error('expected configMapRef or secretRef')
    const data = readData(context, configMapRef ? 'ConfigMap' : 'Secret', reference, place.at('envFrom', at))
    for (const [name, value] of data) variables.set(prefix + name, value)
  })
  container.env.forEach(({ name, value = '', valueFrom }, at) => {
    const found = valueFrom ? readValue(context, valueFrom, place.at('env', at, 'valueFrom')) : expand(value, variables)
    if (found !== undefined) variables.set(name, found)
  })
  return variables
}

const readValue = (
  context: ContainerContext,
  source: NonNullable<Container['env'][number]['valueFrom']>,
  place: ManifestValue,
): string | undefined => {
  const reference = source.configMapKeyRef ?? source.secretKeyRef
  if (reference === undefined) return readDownwardApiValue(context, source, place)
  const kind = source.configMapKeyRef ? 'ConfigMap' : 'Secret'
  return readData(context, kind, { ...reference, keys: [reference.key] }, place).get(reference.key)
}
