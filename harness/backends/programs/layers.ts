/**
 * Keeps what the nodes of a program write in real time out of the user's project. Where Linux allows it, each node gets
 * an overlay at the project's own path. Elsewhere it runs in a copy of the project.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { isInside } from '../../../results/platform.ts'
import { listMountPoints } from '../../base/platform.ts'
import { compareFolders } from '../shared/maelstrom/changes.ts'
import { findProgram, findProject, listOutermost } from '../shared/maelstrom/project.ts'
import { createCopies } from './copies.ts'
import type { LayerPlan, Layers } from './layer-plan.ts'

/**
 * Takes more mount options, pairs of a layer's folder and a user's folder up to `--`, the working folder and the
 * command. The options name no path of the user, which could contain their separators.
 */
const MOUNT_SCRIPT = `
  options=$1 && shift
  while [ "$1" != -- ]; do
    cd "$1" && mount -n -c -t overlay -o "lowerdir=/proc/self/fd/3,upperdir=up,workdir=work$options" layer "$2" 3<"$2" || exit
    shift 2
  done
  cd "$2" && shift 2 && exec "$@"`

/** What the script prints instead of the program if Linux cannot find the program or its interpreter. */
export const NOT_FOUND = /^(schism-layer: .*not found|setpriv: failed to execute .*No such file or directory)\n$/

/** The ways to mount: as root, or in a user namespace, whose capabilities the program does not get. */
const WAYS = [
  { flags: [], options: '', drop: [] },
  {
    flags: ['--map-current-user', '--keep-caps'],
    options: ',userxattr',
    drop: ['setpriv', '--inh-caps=-all', '--ambient-caps=-all', '--'],
  },
] as const

const createOverlays = (
  { argv, cwd, folders, store }: LayerPlan,
  { flags, options, drop }: (typeof WAYS)[number],
): Layers => {
  const locate = (node: string, nth: number): string => join(store, node, `${nth}`)
  return {
    prepare: (node) => {
      for (const nth of folders.keys())
        for (const name of ['up', 'work']) mkdirSync(join(locate(node, nth), name), { recursive: true })
      const pairs = folders.flatMap((folder, nth) => [locate(node, nth), folder])
      const script = ['sh', '-c', MOUNT_SCRIPT, 'schism-layer', options, ...pairs, '--', cwd]
      return { argv: ['unshare', '--mount', '--propagation=slave', ...flags, ...script, ...drop, ...argv], cwd }
    },
    listChanges: (node) => folders.flatMap((folder, nth) => compareFolders(join(locate(node, nth), 'up'), folder)),
  }
}

/** An overlay would hide the mounts in its folder, and cannot lie in that folder itself. */
const findWay = (plan: LayerPlan): (typeof WAYS)[number] | undefined => {
  const obstacles = [...listMountPoints(), plan.store]
  if (plan.folders.some((folder) => obstacles.some((path) => isInside(folder, path)))) return undefined
  return WAYS.find((way, nth) => {
    const [command, ...words] = createOverlays({ ...plan, argv: ['true'] }, way).prepare(`.probe-${nth}`).argv
    return spawnSync(command!, words, { stdio: 'ignore' }).status === 0
  })
}

/** What the probes have found, by the user's folders. */
const knownWays = new Map<string, ReturnType<typeof findWay>>()

/** @param store a folder that is removed after the run */
export const createLayers = (argv: readonly string[], cwd: string, store: string): Layers => {
  const projects = [findProject(undefined, cwd), findProject(findProgram(argv, cwd), cwd)]
  // An installed program has no project.
  const own = projects.filter((folder, nth) => nth === 0 || basename(folder) !== 'bin')
  const folders = listOutermost(own.map((folder) => realpathSync.native(folder)))
  const plan = { argv, cwd, folders, store: resolve(realpathSync.native(dirname(store)), basename(store)) }
  const way = knownWays.getOrInsertComputed(folders.join('\0'), () => findWay(plan))
  return way === undefined ? createCopies(plan) : createOverlays(plan, way)
}
