/**
 * `npm start`: from a fresh clone to the first known answer. If containers work: Redis with Sentinel promises
 * no more than best effort; half a minute with a partition shows acknowledged writes that are gone. If they do not:
 * a Raft whose leader answers reads without asking whether it still leads, hunted in a simulation and made small.
 */
import { setUp, tryToRun } from './setup.mjs'

const real =
  'test redis-sentinel --workload set --faults partition --time-limit 30 --expect violation:lost'
const simulated =
  'hunt raft --cluster sim --bug RA3 --faults partition --expect violation:stale-read'

/** As a URL, so that the type check does not follow it into the build. */
const probe = new URL('../dist/harness/cluster/docker/require-engine.js', import.meta.url)

const schism = (command) => tryToRun(process.execPath, ['bin/schism.mjs', ...command.split(' ')])

const simulate = (reason) => {
  console.error(`Simulating a Raft with a seeded bug instead of running containers: ${reason}`)
  return schism(simulated)
}

const runContainers = async () => {
  // An engine may answer and still be unable to start a container, or to cut a link.
  const { missing } = await import(probe.href)
  const obstacle = await missing().catch((error) => error.message)
  if (obstacle !== undefined) return simulate(obstacle)
  const exitCode = schism(real)
  // The run has shown a verdict, or the user has stopped it.
  if ([0, 1, 130].includes(exitCode)) return exitCode
  if (exitCode === 2) return simulate('the run above did not show lost writes this time')
  return simulate(
    `the run above failed (exit code ${exitCode}); "npx schism doctor" checks the engine`,
  )
}

const noEngine = await setUp()
process.exitCode = noEngine === undefined ? await runContainers() : simulate(noEngine)
