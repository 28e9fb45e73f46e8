/** For each part, the checks that are known to fail. Each reason names the issue that covers the failure. */
export const KNOWN_FAILURES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  arm64: {
    snapshots:
      'on a busy host, 2 of 56 tests gave the right output but took one snapshot more than expected; issue 57 has yet to find out why',
  },
  dbos: {
    'discovery dbos-crash-on-checkout':
      'random kills almost never fall into the checkout of a connection; issue 53 puts a fault at every request',
  },
}
