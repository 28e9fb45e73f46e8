/** For each part, the checks that are known to fail. Each reason names the issue that covers the failure. */
export const KNOWN_FAILURES: Readonly<Record<string, Readonly<Record<string, string>>>> = {}
