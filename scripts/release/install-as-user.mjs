/**
 * The part of `check-package.mjs` that plays a new user: not root, with an empty home, and outside this checkout. The
 * user installs schism from a packed file and from a git URL, and finds a bug with each.
 */
import { copyFileSync, mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { execaSync } from 'execa'
import { root } from '../setup.mjs'

const NOBODY = 65534

const HUNT = '--shrink-runs 0 --budget 1h --expect violation'

/** The user cannot change the installation, which has to compile the supervisor for virtual time. */
const FROM_FILE = `
  npm install --global ./schism.tgz
  chmod -R a-w "$npm_config_prefix"
  mkdir store && cd store
  schism init storage
  sed -i.bak '/sync(\`/d' store.mjs
  schism hunt --program 'node store.mjs' --workload lin-kv --nodes 1 ${HUNT}`

/** The hunted file is TypeScript, and imports schism. */
const FROM_GIT = `
  mkdir project && cd project
  echo '{}' >package.json
  npm install --save-dev "$GIT_URL"
  npm exec --no -- schism init simulation
  npm exec --no -- schism hunt ./tokens.ts --faults dead-battery ${HUNT}`

/** Commits the files of this checkout to a new repository, so that uncommitted changes count too. */
const commitCheckout = (repository) => {
  const identity = ['-c', 'user.name=schism', '-c', 'user.email=schism@localhost', '-c', 'commit.gpgSign=false']
  const git = (...args) => execaSync('git', [...identity, '--git-dir', repository, '--work-tree', root, ...args])
  execaSync('git', ['init', '--quiet', '--bare', repository])
  git('add', '--all')
  git('commit', '--quiet', '--message', 'the checkout')
}

/** Keeps the way to the registry, but drops what leads to the tools, the settings and the caches of this checkout. */
const describeEnvironment = (home) => {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(npm_|SCHISM_|XDG_|TMPDIR$)/i.test(name))
  const path = process.env.PATH.split(delimiter).filter((folder) => !folder.includes('node_modules'))
  const prefix = join(home, 'global')
  return {
    ...Object.fromEntries(inherited),
    HOME: home,
    PATH: [join(prefix, 'bin'), ...path].join(delimiter),
    npm_config_prefix: prefix,
    npm_config_registry: execaSync('npm', ['config', 'get', 'registry']).stdout,
    npm_config_allow_git: 'root',
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  }
}

/** @throws Error if a step fails or npm prints a warning */
export const installAsUser = (tarball) => {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'schism-user-')))
  try {
    const repository = join(home, 'schism.git')
    commitCheckout(repository)
    copyFileSync(tarball, join(home, 'schism.tgz'))
    const user = process.getuid() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined
    if (user) execaSync('chown', ['-R', `${NOBODY}:${NOBODY}`, home])
    const env = { ...describeEnvironment(home), GIT_URL: `git+${pathToFileURL(repository)}` }
    const options = { ...user, cwd: home, env, extendEnv: false, reject: false }
    for (const script of [FROM_FILE, FROM_GIT]) {
      const { failed, stdout } = execaSync('bash', ['-ec', `exec 2>&1; set -x${script}`], options)
      console.log(stdout)
      if (failed) throw new Error('a new user cannot install schism and find a bug: the last command above failed')
      if (/^npm warn/m.test(stdout)) throw new Error('npm warns a user who installs schism: see above')
    }
  } finally {
    execaSync('chmod', ['-R', 'u+w', home])
    rmSync(home, { recursive: true })
  }
}
