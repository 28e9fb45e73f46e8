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

const schism = (command) => tryToRun(process.execPath, ['bin/schism.mjs', ...command.split(' ')])

const simulate = (reason) => {
  console.error(`Simulating a Raft with a seeded bug instead of running containers: ${reason}`)
  return schism(simulated)
}

const runContainers = () => {
  const exitCode = schism(real)
  // The run has shown a verdict, or the user has stopped it.
  if ([0, 1, 130].includes(exitCode)) return exitCode
  return simulate(
    `the run above failed (exit code ${exitCode}); "npx schism doctor" checks the engine`,
  )
}

const noEngine = await setUp()
process.exitCode = noEngine === undefined ? runContainers() : simulate(noEngine)
