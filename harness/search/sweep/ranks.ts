/** The order of the runs of a systematic search (`explorer.ts`). */

/** What is added to the rank of a run. A rank of 0 is for the first fault at the first call of its kind. */
export const PENALTY = {
  /** For each earlier configuration. */
  configuration: 0.5,
  /** The point also exists without any call. */
  background: 1.1,
  /** The runs of the whole sample cost more. */
  load: 0.6,
  /** Such a run cannot share its cost with others. */
  cold: 0.7,
  /** A read that fails seldom does harm. */
  read: 0.9,
  /** A write that replaces another has more to lose than the first one, so it gets the places that both have. */
  overwrite: -0.11,
  secondFault: 1.3,
}

/** How far a run puts the runs back that have this in common with it. So each kind soon has its turn. */
export const STEP = {
  calls: 0.015,
  load: 0.04,
  way: 0.1,
  probe: 0.04,
  packedProbe: 0.2,
  family: 0.3,
  goal: 1.2,
  alone: 0.6,
  /** A script with two faults costs three times as much if a service starts anew in it. */
  restart: 0.15,
}
