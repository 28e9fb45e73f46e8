/**
 * Converts this machine's time to the engine's, which stamps the lines of logs. An engine in a virtual machine or on
 * another host has a clock of its own, and after a laptop has slept it can be minutes behind.
 */
import { wallTime } from '../../clock.ts'
import { attempt, type Engine } from './engine.ts'

const offsets = new WeakMap<Engine, number>()

/** Errs towards the past, by one request at most, so that no line of a log is missed. */
export const toEngineTime = async (engine: Engine, time: Date): Promise<Date> => {
  // The start of 1970 stands for "ever" on every clock.
  if (time.getTime() === 0) return time
  if (!offsets.has(engine)) offsets.set(engine, await measureOffset(engine))
  return new Date(time.getTime() + offsets.get(engine)!)
}

/** How far the engine's clock is ahead at least, in ms; 0 if it may be this machine's own clock. */
const measureOffset = async (engine: Engine): Promise<number> => {
  const before = wallTime().getTime()
  const { SystemTime } = await attempt('ask the engine for its time', () => engine.info())
  const after = wallTime().getTime()
  const said = Date.parse(SystemTime)
  return said < before || said > after ? said - after : 0
}
