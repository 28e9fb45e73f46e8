/**
 * The set-up for `npm start` and `npm test`: installs dependencies, builds, and installs Docker if that is allowed.
 * Imports only Node modules, because it runs before anything is installed.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const root = join(dirname(fileURLToPath(import.meta.url)), '..')

/** Runs a command in the project's folder with its output shown. Returns its exit code. */
export const tryToRun = (command, args, { env = {}, stdio = 'inherit', shell = false } = {}) => {
  const { status, signal, error } = spawnSync(command, args, {
    cwd: root,
    stdio,
    shell,
    env: { ...process.env, ...env },
  })
  if (error) console.error(`cannot run ${command}: ${error.message}`)
  return status ?? (signal === 'SIGINT' || signal === 'SIGTERM' ? 130 : 253)
}

/** Like `tryToRun`, but exits this process if the command fails. */
export const run = (command, args, options) => {
  const status = tryToRun(command, args, options)
  if (status !== 0) process.exit(status)
}

/**
 * Runs an npm command. It uses a shell, because npm is a batch file on Windows. The output goes to stderr, to keep
 * stdout free for the main command.
 */
const npm = (command, env) => run(`npm ${command}`, [], { shell: true, stdio: ['ignore', 2, 2], env })

/** A script inherits the flags of the npm command that has called it, such as `npm pack --dry-run`. */
const IN_THIS_CLONE = '--global=false --dry-run=false --package-lock-only=false'

/** TypeScript's compiler is written in Go, and by default spends a fifth of its time on collecting garbage. */
export const COMPILER_ENV = { GOGC: '400' }

const modified = (path) => (existsSync(join(root, path)) ? statSync(join(root, path)).mtimeMs : 0)

/** Whether Docker may be installed on this machine without asking. */
const mayInstall = () =>
  process.platform === 'linux' && (process.env.CI === 'true' || process.env.SCHISM_INSTALL_DOCKER === '1')

/** Installs the dependencies if they are missing or outdated, then builds. */
export const build = () => {
  // An installation with `--omit=dev` is up to date, but has no compiler.
  const installed = modified('node_modules/typescript') && modified('node_modules/.package-lock.json')
  if (installed < modified('package-lock.json')) {
    console.error('installing dependencies…')
    // The scripts would build schism a second time, and compile optional native code for connections over SSH.
    npm(`ci ${IN_THIS_CLONE} --include=dev --ignore-scripts --no-audit --no-fund`)
  }
  console.error('building schism…')
  npm('run --silent build', COMPILER_ENV)
}

/** Installs the tools that build the site and check the package, if they are missing or outdated. */
export const installDocsTools = () => {
  if (modified('docs/node_modules/.package-lock.json') >= modified('docs/package-lock.json')) return
  console.error('installing the tools of docs/package.json…')
  npm('ci --prefix docs --include=dev --ignore-scripts --no-audit --no-fund')
}

/**
 * Builds schism and, if allowed, installs Docker. Returns the reason why Docker is unavailable, or undefined if it
 * responds.
 */
export const setUp = async () => {
  build()
  const { whyNoEngine } = await import('../dist/harness/backends/shared/engine/engine.js')
  const reason = await whyNoEngine()
  if (reason === undefined || !mayInstall()) return reason
  tryToRun('bash', ['scripts/install-docker.sh'])
  return whyNoEngine()
}
