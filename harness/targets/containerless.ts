/** What `--program` and `--hosts` share. */
import type { System } from '../plugin/system.ts'

/** Placeholders for the fields that describe a system's containers. */
export const containerlessSystemFields: Pick<System, 'image' | 'spec' | 'version'> = {
  image: { packages: [] },
  spec: () => ({ argv: [] }),
  version: 'own',
}
