/** What the method of a request and the status of its answer say about its effect. */

/** A server or a proxy answers so if it has given up on a request that may still run. */
export const INDEFINITE_STATUS = [408, 499]

export const isRefusal = (status: number): boolean =>
  status >= 400 && status < 500 && !INDEFINITE_STATUS.includes(status)

export const isSafe = (method: string): boolean => /^(GET|HEAD|OPTIONS)$/i.test(method)
