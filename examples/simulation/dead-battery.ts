/** A power failure on a machine whose clock has no battery: it loses unsynced writes, and boots with a clock that is behind. */
import { type ClusterWith, defineNodeFault, type Evidence } from 'schism'

const HOUR_MS = 3_600_000

/** Reads the clocks back to confirm their offset. schism requires such evidence that a fault took effect. */
const checkClocks = async (
  { clocks }: ClusterWith<'clocks'>,
  nodes: readonly string[],
  expectedMs: number,
): Promise<Evidence> => {
  const readings = Object.values(await clocks.read(nodes)).flat()
  const offsets = readings.map(({ offsetMs }) => Math.round(offsetMs))
  return {
    held: offsets.length > 0 && offsets.every((ms) => Math.abs(ms - expectedMs) < 1000),
    summary: `the clocks are off by ${offsets.join(', ')} ms`,
  }
}

export const deadBattery = defineNodeFault({
  summary: 'cuts the power, and boots with a clock that is an hour behind',
  needs: ['processes', 'volume', 'clock'],
  evidence: 'the clock of the new process is behind',
  async inject({ processes, disks, clocks }, nodes) {
    await processes.kill(nodes)
    await disks.loseUnsynced(nodes)
    await processes.start(nodes)
    await clocks.set(nodes, { kind: 'jump', ms: -HOUR_MS })
  },
  observe: (cluster, { targets }) => checkClocks(cluster, targets, -HOUR_MS),
  async heal({ nodes, processes, clocks }) {
    await clocks.clear('jump')
    // Start all nodes, in case the injection failed between the kill and the restart.
    await processes.start(nodes.map(({ name }) => name))
  },
  healed: (cluster, { targets }) => checkClocks(cluster, targets, 0),
})
