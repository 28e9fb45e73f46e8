/**
 * Builds the images of the systems that CI tests, in their default versions, one after the other. `.ci/run` starts it
 * beside `npm test`, because the tests of containers would otherwise spend most of their time waiting for these builds.
 *
 *   node scripts/suite/build-images.mjs
 */
import { openEngine } from '../../dist/harness/backends/shared/engine/engine.js'
import { prepareImages } from '../../dist/harness/backends/shared/engine/images.js'
import { loadCatalog } from '../../dist/harness/base/catalog.js'
import { SYSTEMS_IN_CI } from '../../systems/testing/selection.ts'

const { systems } = await loadCatalog()
const engine = openEngine()
// The test of clock faults uses ZooKeeper as its Java program.
for (const systemName of [...SYSTEMS_IN_CI, 'zookeeper']) {
  const system = systems.get(systemName)
  const members = [...system.members(system.sizes.default), ...(system.helpers ?? [])]
  const request = {
    systemName,
    system,
    progress: console.log,
    signal: new AbortController().signal,
  }
  await prepareImages(engine, request, members)
}
