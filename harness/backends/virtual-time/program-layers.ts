/**
 * Gives each node of a program its own layers over the user's folders (`supervisor/jails/layers.c`). They cover every
 * path by which the sandbox shows those folders, and their cost does not depend on the number of files.
 */
import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { collectErrorMessages } from '../../base/errors.ts'
import { type ChangedFile, compareFolders } from '../shared/maelstrom/changes.ts'
import { isWithin } from '../shared/maelstrom/project.ts'
import { findOnHost, HOME_FOLDER, MAX_COPIED_BYTES, PROJECT_FOLDER, type ProgramSandbox } from './program-sandbox.ts'
import { SANDBOX, type Supervisor } from './supervisor.ts'

type LayeredSandbox = Pick<ProgramSandbox, 'layers' | 'mounts'>

const resolveMounts = ({ mounts }: LayeredSandbox) =>
  mounts.map(([source, target]) => [realpathSync.native(source), target] as const)

/** Copies the small files of a folder, and leaves mount points for its other entries. */
const copyTopLevel = (folder: string, copy: string): void => {
  mkdirSync(copy, { recursive: true })
  // The program could not read such a file either.
  for (const name of readdirSync(folder))
    collectErrorMessages(() => {
      const [from, to] = [join(folder, name), join(copy, name)]
      const found = lstatSync(from)
      if (found.isDirectory()) mkdirSync(to)
      else if (found.size > MAX_COPIED_BYTES) writeFileSync(to, '')
      else if (found.isFile() || found.isSymbolicLink())
        cpSync(from, to, { preserveTimestamps: true, verbatimSymlinks: true })
    })
}

/** Call this after the sandbox has its mounts. */
export const mountLayers = (supervisor: Supervisor, sandbox: LayeredSandbox, nodes: number): void => {
  const { layers } = sandbox
  const mounts = resolveMounts(sandbox)
  for (let node = 1; node < nodes; node++) supervisor.send('create_view', { node })
  for (const [nth, { path, isSplit }] of layers.entries()) {
    const copy = `/schism/copies/${nth}`
    if (isSplit) supervisor.changeFiles(`copy ${path}`, () => copyTopLevel(path, supervisor.toHostPath(copy)))
    const places = mounts.flatMap(([source, target]) => {
      if (isWithin(source, path)) return { path: '', target: join(target, relative(source, path)) }
      const isInnermost = layers.findLast((layer) => isWithin(layer.path, source))?.path === path
      return isInnermost ? { path: `/${relative(path, source)}`, target } : []
    })
    for (let node = 0; node < nodes; node++) {
      const id = node * layers.length + nth
      supervisor.send('create_layer', { id, source: isSplit ? SANDBOX + copy : path })
      for (const place of places) supervisor.send('mount_layer', { id, node, ...place })
    }
  }
}

/**
 * Call this within the supervisor's `readFiles`. A node has inherited only from a file that it has opened for reading,
 * and so not from a log to which it appends. It may also add files to a folder of data whose older ones it reads.
 */
export const listLayerChanges = (
  supervisor: Supervisor,
  sandbox: ProgramSandbox,
  node: number,
): readonly ChangedFile[] => {
  const { layers, argv, folder } = sandbox
  const changed = layers.flatMap(({ path }, nth) =>
    compareFolders(supervisor.toHostPath(`/schism/layers/${node * layers.length + nth}/up`), path),
  )
  const list = supervisor.toHostPath(`/schism/reads/${node}`)
  if (changed.length === 0 || !existsSync(list)) return changed.map(({ path }) => ({ path, isInherited: false }))
  const mounts = resolveMounts(sandbox)
  const toHost = (path: string): string => findOnHost(mounts, resolve(folder, path))
  const read = readFileSync(list, 'utf8').split('\0').slice(0, -1).map(toHost)
  // These have code and settings.
  const ownFolders = [
    toHost(folder),
    toHost(PROJECT_FOLDER),
    toHost(HOME_FOLDER),
    ...argv.map((word) => dirname(toHost(word))),
  ]
  const dataFolders = new Set(changed.map(({ path }) => dirname(path)).filter((one) => !ownFolders.includes(one)))
  const older = read.filter((file) => dataFolders.has(dirname(file)) && statSync(file, { throwIfNoEntry: false })?.size)
  return [
    ...changed.map(({ path, isInherited }) => ({
      path,
      isInherited: isInherited && read.some((file) => isWithin(path, file)),
    })),
    ...older.map((path) => ({ path, isInherited: true, isUnchanged: true as const })),
  ]
}
