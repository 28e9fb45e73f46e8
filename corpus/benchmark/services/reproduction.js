// What the reproductions without schism share. Each prints the harm that it has seen, or nothing.
import { setTimeout as sleep } from 'node:timers/promises'

/** Waits until `isDone` resolves to true, and returns false if that takes longer than `seconds`. */
export const waitUntil = async (isDone, seconds = 120) => {
  for (let polls = 0; polls < seconds * 10; polls++) {
    if (await isDone()) return true
    await sleep(100)
  }
  return false
}
