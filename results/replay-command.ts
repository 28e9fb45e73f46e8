/** The command that replays a stored run. Separate from the schemas, which are slow to load. */
import { isAbsolute } from 'node:path'
import { quote } from './command-line.ts'
import { isInside, relativePath } from './platform.ts'

/** A path within the working directory becomes relative to it. */
export const shortenPath = (path: string): string =>
  isAbsolute(path) && isInside('.', path) ? relativePath('.', path) : path

/** @param path the folder of a run, a finding or a history file */
export const formatRunArgument = (path: string): string => quote(shortenPath(path))

export const formatRunCommand = (command: 'replay' | 'shrink' | 'check', path: string): string =>
  `npx schism ${command} ${formatRunArgument(path)}`

export const formatReplayCommand = (folder: string): string => formatRunCommand('replay', folder)
