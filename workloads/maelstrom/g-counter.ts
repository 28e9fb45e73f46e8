/** A counter that only grows. */
import { defineCounterWorkload } from './pn-counter.ts'

export default defineCounterWorkload('a grow-only counter: do all nodes read the sum in the end?', 0)
