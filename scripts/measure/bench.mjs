/** `npm run bench -- NAME`: runs one benchmark from `bench/`. It uses the compiled code, as users do. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../setup.mjs'

const [name] = process.argv.slice(2)
const file = join(root, 'dist', 'bench', `${name}.js`)
if (name === undefined || !existsSync(file)) {
  console.error(`npm run bench -- NAME: no benchmark is called ${name}; see bench/`)
  process.exit(254)
}
// The date can change the course of a run on virtual time.
process.env.SCHISM_START_DATE ??= '2030-01-01'
await import(file)
