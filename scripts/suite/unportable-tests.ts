/**
 * Test files that are skipped on macOS and Windows, because the tests themselves need features that these systems lack.
 * The lists come from a run under Wine and from reading the code, so they may be incomplete.
 */

/** Tests that need Linux: they use /proc, 127.0.0.2, GNU tar, or the helper programs for Linux containers. */
const linuxOnly = [
  'harness/backends/shared/agent/programs',
  'harness/backends/shared/engine/engine',
  'harness/backends/docker/tunnel/tunnel',
]

const posixOnly = [
  // These tests start a POSIX shell, its tools or `#!` scripts, or send signals.
  'harness/cli/{campaign,ci,commands,exit-codes,exit-codes.redis,hunt,workflows}',
  'harness/targets/compose/interpolate',
  'harness/library/{docs,run/run}',
  'harness/executor/queue/*',
  'harness/base/uncaught',
  'harness/targets/{hosts,programs,tutorial}',
  'systems/protocols/stdio/stdio',
  'results/store',
  // These tests make symbolic links or Unix sockets, or read the modes of files.
  'harness/backends/docker/local-files',
  'harness/backends/shared/engine/{context,connection/connection}',
  'harness/targets/compose/rights',
  'harness/search/minimize/minimize',
  'harness/search/replay/received',
  'harness/commands/serve/server',
  'results/archive/index',
  // These tests expect POSIX paths or quotes, or put a path into source code.
  'harness/behaviour',
  'harness/cli/{check-etcd-report,secrets,system-options}',
  'harness/base/temp-folder',
  'harness/targets/compose/compose',
  'harness/search/replay/findings',
  'harness/targets/{drivers,misbehaviour,odd-compose-files,resolve}',
  'scripts/{docs/generate,measure/findings,start,api/api}',
  // These tests remove open files, or expect the line ends and socket errors of POSIX.
  'harness/backends/shared/node/{journal,world}',
]

/** Returns patterns for Vitest's `exclude`. */
export const listUnportableTests = (): readonly string[] => {
  const { platform } = process
  if (platform === 'linux') return []
  const names = platform === 'win32' ? [...linuxOnly, ...posixOnly] : linuxOnly
  return names.map((name) => `${name}.test.ts`)
}
