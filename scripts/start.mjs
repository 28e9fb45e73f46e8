/**
 * `npm start`: takes a fresh clone to its first violation. If containers work, it partitions Redis with Sentinel for
 * half a minute, which loses acknowledged writes. Otherwise it simulates a Raft whose leader serves reads without
 * confirming its leadership, and finds and minimizes a stale read.
 */
import { setUp, tryToRun } from './setup.mjs'

const real = 'test redis-sentinel --workload set --faults partition --time-limit 30 --expect violation:lost'
const simulated = 'hunt raft --backend sim --option bug=RA3 --faults partition --expect violation:stale-read'

/**
 * The built module that checks whether containers work. It is imported by URL, so that the type checker does not follow
 * it into dist/.
 */
const probe = new URL('../dist/harness/backends/index.js', import.meta.url)

const schism = (command) => tryToRun(process.execPath, ['bin/schism.mjs', ...command.split(' ')])

const simulate = (reason) => {
  console.error(`Simulating a Raft with a seeded bug instead of running containers: ${reason}`)
  return schism(simulated)
}

const runContainers = async () => {
  // Docker may respond and still be unable to start a container or to cut a network link.
  const { backends, findObstacle } = await import(probe.href)
  const obstacle = await findObstacle(backends.docker, { hasServers: true }).catch((error) => error.message)
  if (obstacle !== undefined) return simulate(obstacle)
  console.error(
    'A first test: clients add numbers to a set in Redis, while schism cuts the primary off from the other servers.\n' +
      'Redis acknowledges a write before its replicas have it, so expect schism to prove that acknowledged numbers get lost.\n' +
      'To test your own application afterwards, see docs/tutorials/application.md.\n',
  )
  const exitCode = schism(real)
  // Do not fall back to a simulation if the run reached a verdict (0 or 1) or the user interrupted it (130).
  if ([0, 1, 130].includes(exitCode)) return exitCode
  if (exitCode === 2) return simulate('the run above did not show lost writes this time')
  return simulate(`the run above failed (exit code ${exitCode}); "npx schism doctor" checks the engine`)
}

const noEngine = await setUp()
process.exitCode = noEngine === undefined ? await runContainers() : simulate(noEngine)
