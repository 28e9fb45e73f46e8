/**
 * Vitest reads every imported name through a getter, at each use. That makes the inner loops of checkers and simulations
 * slower than they are in Node. No module of schism assigns to an export, so each can have plain values once it is loaded.
 */
import type { Plugin } from 'vitest/config'

/** V8 also gives an object fast properties when it becomes a prototype that is in use. */
const replaceGetters = `
;((exports) => {
  for (const name of Object.keys(exports)) Object.defineProperty(exports, name, { value: exports[name], writable: true })
  const heir = Object.create(exports)
  for (let turn = 0; turn < 20; turn++) heir.absent
})(__vite_ssr_exports__)`

export const plainExports: Plugin = {
  name: 'plain-exports',
  enforce: 'post',
  transform: (code, file) =>
    file.endsWith('.ts') ? { code: code + replaceGetters, map: null } : undefined,
}
