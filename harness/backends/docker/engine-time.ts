/**
 * Converts this machine's time to the engine's, which log timestamps use. An engine in a virtual machine or on another
 * host has its own clock, which can be minutes behind after a laptop has slept.
 */
import { wallTime } from '../../base/clock.ts'
import { callEngine, type Engine } from '../shared/engine/engine.ts'

const offsets = new WeakMap<Engine, number>()

/**
 * Converts a local time to the engine's clock. The result may be one round trip early but never late, so no log line is
 * missed.
 */
export const toEngineTime = async (engine: Engine, time: Date): Promise<Date> => {
  // The epoch means "from the beginning" on every clock.
  if (time.getTime() === 0) return time
  if (!offsets.has(engine)) offsets.set(engine, await measureOffset(engine))
  return new Date(time.getTime() + offsets.get(engine)!)
}

/** A lower bound on how far the engine's clock is ahead, in ms; 0 if it agrees with ours within the round trip. */
const measureOffset = async (engine: Engine): Promise<number> => {
  const before = wallTime().getTime()
  const { SystemTime } = await callEngine('ask the engine for its time', () => engine.info())
  const after = wallTime().getTime()
  const engineMs = Date.parse(SystemTime)
  return engineMs < before || engineMs > after ? engineMs - after : 0
}
