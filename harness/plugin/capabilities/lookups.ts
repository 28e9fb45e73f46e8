/** Faults at the lookups of names. Only `--backend virtual-time` has them: its supervisor is the name server. */

/** A node has asked the name server for a name that exists. A name in /etc/hosts needs no lookup. */
export type Lookup = { readonly from: string; readonly name: string }

/** `fail`: the name server answers with SERVFAIL. `hold`: its answers arrive only after `release`. */
export type LookupFate = 'fail' | 'hold'

export interface Lookups {
  /**
   * Acts on all lookups of these nodes until `release`, and waits for the first one.
   * @returns undefined if none has come within `waitMs`
   */
  disturb(
    fate: LookupFate,
    which: { readonly from: readonly string[]; readonly name: string | undefined },
    waitMs: number,
  ): Promise<Lookup | undefined>
  /** Idempotent. */
  release(fate: LookupFate): Promise<void>
}
