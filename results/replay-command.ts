/** The command that repeats a stored run. It is apart from the schemas, which take long to load. */
import { quote } from 'shlex'

export const formatReplayCommand = (folder: string): string =>
  `npx schism replay ${quote(folder.replace(`${process.cwd()}/`, ''))}`
