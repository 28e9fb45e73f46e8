/**
 * `npm run build`, before the compiler: bundles the clients of the Docker engine, BullMQ and its dashboard. Packages below them have install scripts
 * that build optional native code, and would ask everybody who installs schism to approve them.
 */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { build } from 'rolldown'
import { root } from './setup.mjs'

const { resolve } = createRequire(import.meta.url)
const packages = { dockerode: 'dockerode', grpc: '@grpc/grpc-js' }
const resolveAll = (some) =>
  Object.fromEntries(Object.entries(some).map(([name, of]) => [name, resolve(of)]))
const folder = join(root, 'dist', 'vendor')
mkdirSync(folder, { recursive: true })
await build({
  input: resolveAll(packages),
  platform: 'node',
  // Native code that is tried, and done without.
  external: ['cpu-features', /\.node$/],
  logLevel: 'silent',
  plugins: [
    {
      // SSH and gRPC take most of the client's start-up time, and few runs need them.
      name: 'load on demand',
      transform: (code) =>
        code.replace(
          /\b(ssh|withSession) = (require\('\.\/(?:ssh|session)'\)),/,
          '$1 = (...all) => $2(...all),',
        ),
    },
  ],
  output: {
    dir: folder,
    format: 'cjs',
    entryFileNames: '[name].cjs',
    chunkFileNames: 'shared.cjs',
  },
})
const queuePackages = {
  bullmq: 'bullmq',
  'bull-board': '@bull-board/api',
  'bull-board-adapter': '@bull-board/api/bullMQAdapter',
  'bull-board-express': '@bull-board/express',
}
await build({
  input: resolveAll(queuePackages),
  platform: 'node',
  // Our own dependencies, native code that is done without, and clients of other servers.
  external: ['ioredis', 'pg', 'msgpackr-extract', 'redis', '@valkey/valkey-glide'],
  logLevel: 'silent',
  output: {
    ...{ dir: folder, format: 'cjs', entryFileNames: '[name].cjs' },
    chunkFileNames: 'queue-[name].cjs',
  },
})
cpSync(join(dirname(resolve('@bull-board/ui/package.json')), 'dist'), join(folder, 'ui', 'dist'), {
  recursive: true,
})
for (const [name, of] of Object.entries({ ...packages, ...queuePackages }))
  writeFileSync(join(folder, `${name}.d.cts`), `import all = require('${of}')\nexport = all\n`)
// Read at run time, beside the file that asks for them.
cpSync(join(dirname(resolve('dockerode')), 'proto'), join(folder, 'proto'), { recursive: true })
