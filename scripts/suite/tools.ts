/** The programs that some tests need besides Node, and whether this machine has them. */
import { existsSync } from 'node:fs'
import { whyNoLockstep } from '../../harness/backends/lockstep/environment.ts'
import { whyNoEngine } from '../../harness/backends/shared/engine/engine.ts'
import { findOnPath } from '../../harness/base/platform.ts'

export const INSTALL_COMMAND = 'sudo bash scripts/install-test-tools.sh'

export interface MissingTool {
  readonly name: string
  readonly reason: string
  /** Matches the paths of the test files that need the tool. */
  readonly files: RegExp
}

export const findMissingTools = async (): Promise<readonly MissingTool[]> => {
  const checkFile = (path: string) => (existsSync(path) ? undefined : `${path} does not exist`)
  const noLockstep = await whyNoLockstep()
  const tools = [
    { name: 'Docker', reason: await whyNoEngine(), files: /\.docker\.test\.ts$/ },
    {
      name: 'QEMU',
      reason: checkFile('/usr/bin/qemu-system-x86_64'),
      files: /\/harness\/backends\/vm\/.*\.docker\.test\.ts$/,
    },
    { name: 'Chromium', reason: checkFile('/usr/bin/chromium'), files: /\.browser\.test\.ts$/ },
    {
      name: 'lockstep',
      reason: noLockstep && `--cluster lockstep ${noLockstep}`,
      files: /\.lockstep(\.docker)?\.test\.ts$/,
    },
    {
      name: 'Redis',
      reason: findOnPath('redis-server') ? undefined : 'redis-server is not on the PATH',
      files:
        /\/harness\/(executor\/queue\/(queue|attacks)|cli\/exit-codes|commands\/serve\/campaign\.browser)[.\w]*\.test\.ts$/,
    },
  ]
  return tools.filter((tool): tool is MissingTool => tool.reason !== undefined)
}

/** Returns the missing tools that a test file needs. */
export const listMissingFor = (
  file: string,
  missing: readonly MissingTool[],
): readonly MissingTool[] => missing.filter(({ files }) => files.test(file))

/** Whether skipped tests are acceptable. In CI they are not, unless the job sets SCHISM_MAY_SKIP. */
export const maySkipTests = (env = process.env): boolean =>
  env.CI !== 'true' || env.SCHISM_MAY_SKIP === 'true'
