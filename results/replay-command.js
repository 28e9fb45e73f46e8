/** The command that replays a stored run. Separate from the schemas, which are slow to load. */
import { isAbsolute } from 'node:path';
import { quote } from './command-line.ts';
import { isInside, relativePath } from './platform.ts';
export const formatReplayCommand = (folder) => {
    const isNear = isAbsolute(folder) && isInside('.', folder);
    return `npx schism replay ${quote(isNear ? relativePath('.', folder) : folder)}`;
};
