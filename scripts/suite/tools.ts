/**
 * The programs that some tests need besides Node. The name of a test file says which: `queue.redis.docker.test.ts`
 * needs two.
 */
import { existsSync } from 'node:fs'
import { whyNoEngine } from '../../harness/backends/shared/engine/engine.ts'
import { whyNoVirtualTime } from '../../harness/backends/virtual-time/environment.ts'
import { findOnPath } from '../../harness/base/platform.ts'

export const INSTALL_COMMAND = 'sudo bash scripts/suite/install-test-tools.sh'

const CHROMIUM = '/usr/bin/chromium'
const FIREFOX = '/usr/bin/firefox-esr'

/** Each tool, by the word for it in the name of a test file. */
export const tools = {
  docker: { name: 'Docker', whyMissing: whyNoEngine },
  browser: {
    name: 'a browser',
    whyMissing: async () => (existsSync(CHROMIUM) ? undefined : `${CHROMIUM} does not exist`),
  },
  firefox: {
    name: 'Firefox',
    whyMissing: async () => (existsSync(FIREFOX) ? undefined : `${FIREFOX} does not exist`),
  },
  redis: {
    name: 'Redis',
    whyMissing: async () => (findOnPath('redis-server') ? undefined : 'redis-server is not on the PATH'),
  },
  'virtual-time': { name: 'virtual time', whyMissing: whyNoVirtualTime },
} as const satisfies Record<string, { name: string; whyMissing(): Promise<string | undefined> }>

export type Tool = keyof typeof tools

export const allToolNames = Object.keys(tools) as readonly Tool[]

/** Returns the tools that this host lacks, each with the reason. */
export const findMissingTools = async (): Promise<ReadonlyMap<Tool, string>> => {
  const missing = new Map<Tool, string>()
  for (const tool of allToolNames) {
    const reason = await tools[tool].whyMissing()
    if (reason !== undefined) missing.set(tool, reason)
  }
  return missing
}

/** Returns a pattern that matches the test files that need the tool. */
export const testGlobForTool = (tool: Tool): string => `**/*.${tool}.{,*.}test.ts`

/** `.ci/run` installs every tool, so there a missing tool or a skipped test is a failure. */
export const mustRunEveryTest = process.env.SCHISM_EVERY_TEST === 'true'
