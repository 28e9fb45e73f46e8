/**
 * Turns a node's specification into a jail of the supervisor (`supervisor/jails/jails.c`), as an engine turns it into a
 * container.
 */

import { cpSync, existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { withMistake } from '../../../../checkers/core/mistakes.ts'
import { isInside } from '../../../../results/platform.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import type { NodeSpec, VolumeMount } from '../../../plugin/container.ts'
import type { Peer } from '../../../plugin/members.ts'
import { chooseDataFolder } from '../../shared/data-folder.ts'
import { FIXED_VARIABLES } from '../program-sandbox.ts'
import { MOUNTS, type Supervisor } from '../supervisor.ts'
import type { TreeSpec } from '../trees.ts'
import type { ImageFiles } from './image-files.ts'
import { readTree } from './local-files.ts'

export interface JailPlan {
  readonly peer: Peer
  readonly spec: NodeSpec
  /** The texts of `spec.files`. */
  readonly files: readonly (readonly [path: string, text: string])[]
  readonly image: ImageFiles
  /** Set if only the name server knows the other jails, as in Docker. Otherwise they are in /etc/hosts. */
  readonly looksUpPeers?: true | undefined
}

export interface Jail {
  /** Starts the node. With another `argv`, it runs a command beside the node. */
  readonly tree: TreeSpec
  /** The node's root folder, as a path in the sandbox. */
  readonly root: string
  /** The node's data folder, as a path in the sandbox. */
  readonly dataFolder: string | undefined
  /** Returns the same folder as the node's processes see it. @throws EnvironmentError */
  locateDisk(): string
  /** Call this before each start. It empties what a container keeps in memory: tmpfs folders and /dev/shm. */
  boot(): void
  /** Creates or replaces a file. */
  write(path: string, text: string): void
}

/** Shows a file or folder of the sandbox in a jail. */
interface Mount {
  /** Its name in `MOUNTS`. It consists of a kind and of indexes, so that no name from a user's file becomes a path. */
  readonly name: string
  readonly target: string
  /** A path on the host. If the mount is new, it starts as a copy of it. */
  readonly source?: string | undefined
  readonly isEmptied?: true
}

export const NO_DATA_FOLDER = 'it has no data folder; give it a volume that no other service mounts'

const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** The address of the jail with this index, as in `supervisor/network/network.h`. */
export const addressOf = (index: number): string => `10.0.0.${index + 1}`

/** The root folder of the jail with this index, as a path in the sandbox. */
const locateRoot = (index: number): string => `/schism/jails/${index}/root`

/** The calls are synchronous, because virtual time would pass while a thread pool works. */
export const emptyFolder = (supervisor: Supervisor, path: string): void =>
  supervisor.changeFiles(`empty ${path}`, () => {
    const folder = supervisor.toHostPath(path)
    for (const name of readdirSync(folder)) rmSync(join(folder, name), { recursive: true })
  })

const toAbsolute = (path: string): string => join('/', path)

/** Returns the host's path of a file in an image, or undefined if it is missing or a link leads out of the image. */
export const findInImage = ({ folder }: ImageFiles, path: string): string | undefined => {
  const real = existsSync(join(folder, path)) ? realpathSync.native(join(folder, path)) : undefined
  return real !== undefined && isInside(realpathSync.native(folder), real) ? real : undefined
}

const hasLink = (image: ImageFiles, path: string): boolean =>
  path !== dirname(path) &&
  (hasLink(image, dirname(path)) ||
    lstatSync(resolve(image.folder, `./${path}`), { throwIfNoEntry: false })?.isSymbolicLink() === true)

/** Finds a row of /etc/passwd or /etc/group by its name or its number. */
const findAccount = (image: ImageFiles, table: string, key: string): readonly string[] | undefined => {
  const file = findInImage(image, table)
  const rows = (file ? readFileSync(file, 'utf8') : '').split('\n').map((line) => line.split(':'))
  const row = rows.find(([name, , id]) => name === key || id === key)
  if (row === undefined && !/^\d+$/.test(key))
    throw new EnvironmentError(`image ${image.name} has no ${key} in ${table}`)
  return row
}

const findUser = ({ spec, image }: JailPlan) => {
  const [name, group] = (spec.user ?? image.settings.User ?? '0').split(':') as [string, string?]
  const [, , uid = name, ownGroup = '0', , home = '/'] = findAccount(image, '/etc/passwd', name) ?? []
  const gid = group === undefined ? ownGroup : (findAccount(image, '/etc/group', group)?.[2] ?? group)
  return { uid: Number(uid), gid: Number(gid), home }
}

const listHostNames = ({ peer, spec }: JailPlan): readonly string[] => {
  const { hostname = peer.name, domain } = spec.settings ?? {}
  // The first name in /etc/hosts is the one that `hostname -f` prints.
  return domain ? [`${hostname}.${domain}`, hostname] : [hostname]
}

const listNames = (plan: JailPlan): readonly string[] => [
  ...new Set([...listHostNames(plan), plan.peer.name, ...(plan.spec.settings?.aliases ?? [])]),
]

/** The jail whose network and host name a jail uses. */
const findPod = (plan: JailPlan, all: readonly JailPlan[]): JailPlan =>
  all.find(({ peer }) => peer.name === plan.spec.settings?.joins) ?? plan

const findHostname = (plan: JailPlan, all: readonly JailPlan[]): string => {
  const { peer, spec } = findPod(plan, all)
  return spec.settings?.hostname ?? peer.name
}

export const formatHosts = (own: JailPlan, all: readonly JailPlan[]): string => {
  const extra = (own.spec.settings?.hosts ?? []).map((line) => line.replace(/^([^:]*):(.*)/, '$2 $1'))
  const format = (plan: JailPlan, names = listNames(plan)): string => [plan.peer.address, ...names].join(' ')
  const pod = findPod(own, all)
  const nodes = own.looksUpPeers
    ? [format(pod, listHostNames(pod))]
    : [own, ...all.filter((other) => other !== own)].map((plan) => format(plan))
  return ['127.0.0.1 localhost', ...extra, ...nodes, ''].join('\n')
}

const chooseArgv = ({ spec: { argv, settings }, image }: JailPlan): readonly string[] => {
  const { Entrypoint = [], Cmd = [] } = image.settings
  return settings?.entryPoint === 'image' ? [...Entrypoint, ...(argv.length > 0 ? argv : Cmd)] : argv
}

const findWorkingFolder = ({ spec, image }: JailPlan): string =>
  toAbsolute(spec.settings?.workingFolder ?? image.settings.WorkingDir ?? '/')

const locateMount = (name: string): string => `${MOUNTS}/${name}`

const nameData = (node: number): string => `data-${node}`

/** All jails that mount a volume get the same name for it. */
const nameVolume = ({ name, isDataFolder }: VolumeMount, all: readonly JailPlan[]): string => {
  if (isDataFolder) return nameData(all.findIndex(({ peer }) => peer.name === name))
  const volumes = all.flatMap(({ spec }) => spec.settings?.volumes ?? [])
  return `volume-${volumes.findIndex((other) => other.name === name)}`
}

const nameSharedFile = (path: string, all: readonly JailPlan[]): string =>
  `shared-${all.flatMap(({ spec }) => spec.settings?.binds ?? []).findIndex(({ from }) => from === path)}`

/** Outer mounts come first, as in a container, because they would otherwise hide the inner ones. */
const planMounts = (plan: JailPlan, all: readonly JailPlan[]): readonly Mount[] => {
  const { spec, image } = plan
  const [node, data] = [all.indexOf(plan), findData(plan)]
  const { volumes = [], binds = [], memoryFolders = {}, emptyVolumes } = spec.settings ?? {}
  const fromImage = (name: string, target: string, isEmpty = emptyVolumes !== undefined): Mount => ({
    name,
    target,
    source: isEmpty ? undefined : findInImage(image, target),
  })
  const inherited = spec.settings?.inheritsMounts ? planMounts(findPod(plan, all), all) : []
  const mounts: readonly Mount[] = [
    ...inherited.filter(({ isEmptied }) => !isEmptied),
    { name: `memory-${node}-shm`, target: '/dev/shm', isEmptied: true },
    ...(data ? [fromImage(nameData(node), data)] : []),
    ...volumes.map((volume) => fromImage(nameVolume(volume, all), volume.to, volume.hidesImage)),
    ...binds.map(({ from, to, isShared }, nth) => ({
      name: isShared ? nameSharedFile(from, all) : `bind-${node}-${nth}`,
      target: to,
      source: realpathSync.native(from),
    })),
    ...Object.keys(memoryFolders).map((target, nth) => ({
      name: `memory-${node}-${nth}`,
      target,
      isEmptied: true as const,
    })),
  ]
  // The other volumes of an image need mounts of their own only if another jail inherits them.
  const isInherited = all.some((other) => other.spec.settings?.inheritsMounts && findPod(other, all) === plan)
  const unnamed = Object.keys((isInherited && image.settings.Volumes) || {})
    .filter((path) => mounts.every(({ target }) => resolve('/', target) !== resolve('/', path)))
    .map((path, nth) => fromImage(`unnamed-${node}-${nth}`, path))
  return [...mounts, ...unnamed]
    .map((mount) => ({ ...mount, target: resolve('/', mount.target) }))
    .toSorted((a, b) => a.target.length - b.target.length)
}

const isNested = ({ target }: Mount, all: readonly Mount[]): boolean =>
  all.some((outer) => target.startsWith(`${outer.target}/`))

const findData = ({ spec, image }: JailPlan): string | undefined => chooseDataFolder(spec, image.settings.Volumes)

/**
 * Returns the data folder. The supervisor recognizes its files by their paths, so it would also undo the writes of
 * other nodes to a shared volume inside it.
 * @throws EnvironmentError if disk faults would miss the node's data, or reach other files
 */
const requireDisk = (plan: JailPlan, all: readonly JailPlan[]): string => {
  const refuse = (why: string) =>
    new EnvironmentError(`disk faults cannot act on ${plan.peer.name}: ${why}`, 'unsupported')
  const data = findData(plan)
  if (data === undefined) throw withMistake(refuse(NO_DATA_FOLDER), 'no-data-folder')
  if (hasLink(plan.image, data)) throw refuse(`the path ${data} has a symbolic link`)
  const { volumes = [], memoryFolders = {} } = plan.spec.settings ?? {}
  const others = all.flatMap((other) => (other === plan ? [] : (other.spec.settings?.volumes ?? [])))
  const shared = volumes.filter(({ name }) => others.some((other) => other.name === name))
  const inner = [...shared.map(({ to }) => to), ...Object.keys(memoryFolders)].find((target) =>
    `${resolve('/', target)}/`.startsWith(`${resolve('/', data)}/`),
  )
  if (inner !== undefined) throw refuse(`${inner} is a shared volume or a tmpfs in its data folder`)
  return data
}

const createSource = (path: string, { source }: Mount): void => {
  if (source === undefined) mkdirSync(path, { recursive: true })
  else if (!existsSync(path)) cpSync(source, path, { recursive: true, verbatimSymlinks: true })
}

/** @param all the jails of the cluster, in the order of their indexes */
export const createJail = (supervisor: Supervisor, plan: JailPlan, all: readonly JailPlan[]): Jail => {
  const { peer, spec, image } = plan
  const hostname = findHostname(plan, all)
  const node = all.indexOf(plan)
  const { uid, gid, home } = findUser(plan)
  const { init, openInput, terminal, readOnly, portRedirects = [] } = spec.settings ?? {}
  supervisor.createJail(node, hostname, {
    image: image.folder,
    user: uid,
    group: gid,
    hasInit: init === true,
    hasOpenInput: openInput === true,
    hasTerminal: terminal === true,
    isReadOnly: readOnly === true,
  })
  const pod = all.indexOf(findPod(plan, all))
  if (pod !== node) supervisor.send('join_network', { node, owner: pod })
  for (const { from, to } of portRedirects) supervisor.send('redirect_port', { node, from, to })
  for (const name of listNames(plan)) supervisor.send('add_host_name', { node, name })

  const mounts = planMounts(plan, all)
  supervisor.changeFiles(`create ${JSON.stringify(mounts)}`, () => {
    for (const mount of mounts) createSource(supervisor.toHostPath(locateMount(mount.name)), mount)
  })
  const attach = (some: readonly Mount[]): void => {
    for (const { name, target } of some) supervisor.send('mount', { node, source: name, target })
  }
  attach(mounts)
  writeFiles(supervisor, plan, all)

  const imageVariables = (image.settings.Env ?? []).map((pair) => pair.split(/=(.*)/s, 2))
  // An image brings its own locale and settings.
  const { LANG: _, OPENSSL_CONF: __, ...fixed } = FIXED_VARIABLES
  const env = {
    ...fixed,
    PATH: DEFAULT_PATH,
    HOME: home,
    HOSTNAME: hostname,
    ...(terminal && { TERM: 'xterm' }),
    ...Object.fromEntries(imageVariables),
    ...spec.env,
  }
  const folder = findWorkingFolder(plan)
  const owner = { name: peer.name, folder: locateMount(nameData(node)) }
  return {
    tree: { node, argv: chooseArgv(plan), env, folder, owner },
    root: locateRoot(node),
    dataFolder: findData(plan) && owner.folder,
    locateDisk: () => resolve('/', requireDisk(plan, all)),
    write: (path, text) => writeFile(supervisor, node, path, text),
    boot: () => {
      for (const { name, isEmptied } of mounts) if (isEmptied) emptyFolder(supervisor, locateMount(name))
      // Emptying a folder also removes the mounts inside it, such as a file of settings.
      attach(mounts.filter((mount) => isNested(mount, mounts)))
    },
  }
}

const writeFile = (supervisor: Supervisor, node: number, path: string, content: string | Buffer, mode = 0o644): void =>
  supervisor.send('write_file', { node, path: toAbsolute(path), mode, content: Buffer.from(content) })

const writeFiles = (supervisor: Supervisor, plan: JailPlan, all: readonly JailPlan[]): void => {
  const node = all.indexOf(plan)
  const write = (path: string, content: string | Buffer, mode?: number): void =>
    writeFile(supervisor, node, path, content, mode)
  const { texts = [], copies = [] } = plan.spec.settings ?? {}
  write('/etc/hosts', formatHosts(plan, all))
  write('/etc/hostname', `${findHostname(plan, all)}\n`)
  write('/etc/resolv.conf', 'nameserver 127.0.0.11\noptions ndots:0\n')
  write(`${findWorkingFolder(plan)}/`, '')
  for (const [path, text] of plan.files) write(path, text)
  for (const { to, text, mode } of texts) write(to, text, mode)
  for (const file of copies.flatMap(({ from, to }) => readTree(realpathSync.native(from), to)))
    if (file.type !== 'symlink') write(file.type ? `${file.name}/` : file.name, file.content, file.mode)
}
