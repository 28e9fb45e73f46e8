/** Like `bin/schism.mjs`, but runs and checks execute in this thread. For tests that need a second process, but not a third. */
const load = (path) => import(new URL(`../../${path}`, import.meta.url))
const { withoutIsolation } = await load('dist/packed/harness/base/isolation.js')

await withoutIsolation(() => load('bin/schism.mjs'))
