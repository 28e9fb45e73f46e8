// The binary needs glibc 2.38 only for the C23 versions of strtol and strtoll. This links it to the older ones, for Debian 12.
import { readFileSync, writeFileSync } from 'node:fs'

const path = 'node_modules/@dolthub/doltlite/prebuilds/linux-x64/doltlite.node'
const file = readFileSync(path)
if (file.includes('__isoc23_strtol\0')) {
  for (const name of ['strtol\0', 'strtoll\0']) file.write(name, file.indexOf(`__isoc23_${name}`))
  // An Elf64_Vernaux entry has a hash at 0 and a name at 8. These are the hashes of GLIBC_2.2.5 and GLIBC_2.38.
  const [older, newer] = ['751a6909', 'b8919606'].map((hash) => file.indexOf(hash, 0, 'hex'))
  for (const at of [0, 8]) file.copy(file, newer + at, older + at, older + at + 4)
  writeFileSync(path, file)
}
