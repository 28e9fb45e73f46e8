/** Divides the lists of runs and of hunts into pages. The server and its page share this. */

export const PAGE_SIZE = 100

export interface Paging {
  /** The position of the page's first item. */
  readonly from: number
  /** The items on all pages. */
  readonly matched: number
}

/** An invalid position gives the first page. */
export const findPageStart = (query: URLSearchParams, length: number): number => {
  const asked = Math.floor(Number(query.get('from') ?? 0))
  return asked > 0 && asked < length ? asked : 0
}
