/** Rolls nodes back to the previous version, as operators do after a failed upgrade. */
import { defineVersionFault } from './shared/versions.ts'

export default defineVersionFault(
  -1,
  'takes nodes back to the version before, one after the other or all at once',
)
