/**
 * Translates the volumes of pods. Claims and `emptyDir` become volumes of the run, and ConfigMaps and Secrets become
 * files. Most engines cannot mount a part of a volume, so each `subPath` becomes a volume of its own. That is the same
 * for the containers, unless one of them also mounts a folder that contains the part.
 */
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import { formatDidYouMean } from '../../base/suggestion.ts'
import type { OwnedText, VolumeMount } from '../../plugin/container.ts'
import type { ManifestValue } from './objects.ts'
import type { Projection, Volume } from './schema.ts'
import { findObject } from './support.ts'
import { type ContainerContext, expand, readData, readDownwardApiValue, type Variables } from './values.ts'
import type { Pod } from './workloads.ts'

/** The mount of a folder that containers write to. */
export interface Folder {
  readonly pod: Pod
  /** Identifies the volume among those of all pods. */
  readonly volume: string
  /** The mounted part of the volume. It is empty, or ends with a slash. */
  readonly part: string
  readonly to: string
  readonly kind: 'claim' | 'emptyDir' | 'files'
  /** The name of the volume in the pod. */
  readonly name: string
  readonly place: ManifestValue
}

export interface Mounts {
  readonly folders: readonly Folder[]
  readonly texts: readonly OwnedText[]
}

/** Pods mount an `emptyDir` here to lift the size limit. Every container has this folder already. */
export const SHARED_MEMORY = '/dev/shm'

/** @throws UsageError for a volume that is missing, or that only a cluster can provide */
export const readMounts = (context: ContainerContext, variables: Variables): Mounts => {
  const { pod, container } = context
  const folders: Folder[] = []
  const texts: OwnedText[] = []
  container.volumeMounts.forEach(({ name, mountPath, subPath, subPathExpr = '' }, at) => {
    const place = context.place.at('volumeMounts', at)
    const to = posix.resolve('/', mountPath)
    const part = posix.join('/', subPath || expand(subPathExpr, variables), '/').slice(1)
    const source = findSource(context, name, place)
    const folder = { pod, part, to, name, place }
    if (!('files' in source)) {
      if (to !== SHARED_MEMORY) folders.push({ ...folder, ...source })
      return
    }
    const files = source.files.filter((file) => `${file.to}/`.startsWith(part))
    texts.push(...files.map((file) => ({ ...file, to: posix.resolve(to, file.to.slice(part.length)) })))
    // Put the files into a volume, which hides the image's own files in that folder.
    if (!files.some((file) => `${file.to}/` === part))
      folders.push({ ...folder, kind: 'files', volume: `${pod.name}/${container.name}/${at}` })
  })
  return { folders, texts }
}

const findSource = (
  context: ContainerContext,
  name: string,
  mount: ManifestValue,
): Pick<Folder, 'kind' | 'volume'> | { readonly files: readonly OwnedText[] } => {
  const { pod, objects } = context
  const { spec, claimTemplates, namespace } = pod.workload
  if (claimTemplates.includes(name)) return { kind: 'claim', volume: `${namespace}/${name}-${pod.name}` }
  const volume = spec.volumes.find((one) => one.name === name)
  if (volume === undefined) {
    const known = [...claimTemplates, ...spec.volumes.map((one) => one.name)]
    throw mount.error(`unknown volume ${JSON.stringify(name)}${formatDidYouMean(name, known)}`)
  }
  const place = pod.workload.place.at('volumes', spec.volumes.indexOf(volume))
  const { configMap, secret, downwardAPI, projected, persistentVolumeClaim: claim } = volume
  if (configMap || secret || downwardAPI || projected) return { files: listFiles(context, volume, place) }
  if (claim !== undefined) {
    if (findObject(objects, 'PersistentVolumeClaim', namespace, claim.claimName) === undefined)
      throw place.error(
        `the manifests have no PersistentVolumeClaim "${claim.claimName}"; add a file that defines it with another --compose`,
      )
    return { kind: 'claim', volume: `${namespace}/${claim.claimName}` }
  }
  const type = Object.keys(volume).find((key) => key !== 'name' && volume[key]) ?? 'emptyDir'
  if (type === 'emptyDir' || type === 'ephemeral')
    return { kind: type === 'emptyDir' ? type : 'claim', volume: `${pod.name}/volumes/${name}` }
  const reason =
    type === 'hostPath' ? 'containers are isolated from this machine' : 'this type of volume needs a cluster'
  throw place.at(type).error(`${reason}; expected emptyDir, a claim, a ConfigMap or a Secret`)
}

/** Lists the files of a volume, with paths that are relative to it. */
const listFiles = (context: ContainerContext, volume: Volume, place: ManifestValue): readonly OwnedText[] => {
  const { configMap, secret, downwardAPI, projected } = volume
  const sources = projected?.sources ?? [{ configMap, secret, downwardAPI, serviceAccountToken: false }]
  const { defaultMode = 0o644 } = (projected ?? configMap ?? secret ?? downwardAPI)!
  const { fsGroup } = context.pod.workload.spec.securityContext
  return sources
    .flatMap((source) => project(context, source, place))
    .map(({ path, text, mode = defaultMode }) => ({
      to: posix.join('/', path).slice(1),
      text,
      // Kubernetes lets the pod's group read the files.
      mode: (mode & 0o777) | (fsGroup === undefined ? 0 : 0o440),
      uid: 0,
      gid: fsGroup ?? 0,
    }))
}

const project = (
  context: ContainerContext,
  { configMap, secret, downwardAPI, serviceAccountToken }: Projection,
  place: ManifestValue,
): readonly {
  readonly path: string
  readonly text: string
  readonly mode?: number | undefined
}[] => {
  if (serviceAccountToken)
    throw place.error('a serviceAccountToken needs the Kubernetes API server, which schism does not run')
  const source = configMap ?? secret
  if (source === undefined)
    return (downwardAPI?.items ?? []).map((item) => ({
      ...item,
      text: readDownwardApiValue(context, item, place),
    }))
  const { items } = source
  const keys = items.length === 0 ? undefined : items.map(({ key }) => key)
  const data = readData(context, configMap ? 'ConfigMap' : 'Secret', { ...source, keys }, place)
  if (keys === undefined) return [...data].map(([path, text]) => ({ path, text }))
  return items.flatMap((item) => (data.has(item.key) ? { ...item, text: data.get(item.key)! } : []))
}

/** @throws UsageError if a container mounts a part of a folder that is also mounted as a whole */
export const rejectNestedSubPaths = (all: readonly Folder[]): void => {
  for (const { volume, part, name, place } of all) {
    const outer = all.find((other) => other.volume === volume && other.part !== part && part.startsWith(other.part))
    if (outer !== undefined)
      throw place
        .at('subPath')
        .error(
          `schism cannot mount ${part.slice(0, -1)} of the volume ${name} while ${outer.to} shows the folder around it; ` +
            'expected only distinct subPaths, or none',
        )
  }
}

const isSame = (a: Folder, b: Folder): boolean => a.volume === b.volume && a.part === b.part

/**
 * Chooses the folder on which disk faults act: the pod's first claim, or else an `emptyDir` that looks like data, which
 * charts use when persistence is off. A folder that another pod or a sidecar mounts does not qualify, because a fault
 * must affect one node.
 * @param own the folders of the pod's main container
 * @param all the folders of all containers, except the pod's init containers
 */
export const chooseDataFolder = (own: readonly Folder[], all: readonly Folder[]): Folder | undefined => {
  const candidates = own.filter((folder) => !all.some((other) => other !== folder && isSame(other, folder)))
  return (
    candidates.find(({ kind }) => kind === 'claim') ??
    candidates.find(({ kind, name, to }) => kind === 'emptyDir' && /data|:\/var\/lib\//.test(`${name}:${to}`))
  )
}

export const toVolumeMount = (folder: Folder, data: Folder | undefined): VolumeMount => {
  const { pod, volume, part, to } = folder
  if (data !== undefined && isSame(folder, data)) return { name: pod.name, to, isDataFolder: true }
  const digest = createHash('sha256')
    .update(JSON.stringify([volume, part]))
    .digest('hex')
  return { name: digest.slice(0, 16), to }
}
