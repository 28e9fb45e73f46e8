/** Checks out and builds commits of the repository in the working directory, in a temporary clone. */
import { existsSync, realpathSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { linkFolder } from '../../results/platform.ts'
import { EnvironmentError, messageOf, UsageError } from '../base/errors.ts'
import { makeTempFolder, removeFolder } from '../base/temp-folder.ts'
import type { Commit } from './job.ts'

/** Runs git and returns its output. @throws UsageError with git's error message */
export const git = async (...args: readonly string[]): Promise<string> => {
  // Loaded on demand, because most commands never run git.
  const { execa } = await import('execa')
  const { failed, stdout, stderr, shortMessage } = await execa('git', args, { reject: false })
  if (!failed) return stdout
  throw new UsageError(`--commits: ${(stderr || shortMessage)!.split('\n')[0]}`)
}

/**
 * A temporary clone for building commits. All commits share it, so that a build can reuse the previous build's output.
 */
export class Checkout {
  private folder: string | undefined

  /**
   * @returns the folder of the clone that corresponds to the working directory
   * @throws EnvironmentError if the commit does not build; UsageError if git does not know it
   */
  async switchTo({ hash, build }: Commit, signal: AbortSignal): Promise<string> {
    const root = await git('rev-parse', '--show-toplevel')
    if (this.folder === undefined) {
      this.folder = await makeTempFolder()
      await git('clone', '--quiet', '--shared', '--no-checkout', root, this.folder)
    }
    await git('-C', this.folder, 'checkout', '--quiet', '--force', '--detach', hash)
    const here = relative(root, realpathSync.native('.'))
    const cwd = join(this.folder, here)
    if (!existsSync(cwd)) throw new EnvironmentError(`it has no folder ${here}`, 'build-failed')
    if (build !== undefined) await runBuild(build, cwd, signal)
    // Link `node_modules` into the clone, because a system's file imports schism and its database driver from there.
    else if (existsSync('node_modules') && !existsSync(join(cwd, 'node_modules')))
      linkFolder(resolve('node_modules'), join(cwd, 'node_modules'))
    return cwd
  }

  async remove(): Promise<void> {
    if (this.folder !== undefined) await removeFolder(this.folder)
  }
}

const runBuild = async (command: string, cwd: string, signal: AbortSignal): Promise<void> => {
  const options = { cwd, shell: true, all: true, reject: false, cancelSignal: signal } as const
  const { execa } = await import('execa')
  const { failed, all, exitCode } = await execa(command, options)
  signal.throwIfAborted()
  if (!failed) return
  const lastLines = messageOf(all.split('\n').slice(-3).join('\n'))
  throw new EnvironmentError(`the build ended with exit code ${exitCode}: ${lastLines}`, 'build-failed')
}
