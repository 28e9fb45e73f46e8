/**
 * Vitest calls a getter on every use of an imported name, which slows the inner loops of checkers and simulations.
 * schism never reassigns an export, so this plug-in replaces the getters with plain values once a module has loaded.
 */
import type { Plugin } from 'vitest/config'

/**
 * Code that is appended to each module. Its second loop uses the exports object as a prototype, which makes V8 switch
 * that object from dictionary mode to fast properties.
 */
const replaceGetters = `
;((exports) => {
  for (const name of Object.keys(exports)) Object.defineProperty(exports, name, { value: exports[name], writable: true })
  const heir = Object.create(exports)
  for (let turn = 0; turn < 20; turn++) heir.absent
})(__vite_ssr_exports__)`

export const replaceExportGettersPlugin: Plugin = {
  name: 'plain-exports',
  enforce: 'post',
  transform: (code, file) => (file.endsWith('.ts') ? { code: code + replaceGetters, map: null } : undefined),
}
