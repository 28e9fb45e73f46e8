/** How the plan of a fault selects nodes and links. */

type Pick = 'one' | 'minority' | 'majority' | 'all'

/** A list of node names, a role such as `'sentinel'`, or a selector that is resolved at injection time. */
export type Targets =
  | 'primary'
  | 'leader'
  | 'followers'
  | Pick
  // `string & {}` accepts any string, and still lets editors suggest the literals above.
  | (string & {})
  | { readonly role: string; readonly pick?: Pick }
  | readonly string[]

/** The links of some nodes, by default with all other nodes in both directions; or a list of directed links. */
export type Links =
  | {
      readonly of: Targets
      /** `clients` is your test process. */
      readonly with?: 'nodes' | 'clients' | 'all'
      readonly way?: 'both' | 'in' | 'out'
    }
  | readonly { readonly from: string; readonly to: string }[]
