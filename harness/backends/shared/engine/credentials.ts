/** Finds the `docker login` credentials for a registry. The engine stores none, so each pull must send them. */

import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { decodeText } from '../../../../results/utf8.ts'
import { addSecret } from '../../../base/secrets.ts'
import { callEngine, type Engine } from './engine.ts'

export interface Credentials {
  readonly serveraddress: string
  readonly username?: string
  readonly password?: string
  readonly identitytoken?: string
}

interface DockerConfig {
  readonly auths?: Readonly<Record<string, { readonly auth?: string; readonly identitytoken?: string }>>
  readonly credsStore?: string
  readonly credHelpers?: Readonly<Record<string, string>>
}

/**
 * Extracts the registry from an image reference; undefined means the default registry. As in Docker, a first path
 * component with a dot, a colon or a capital letter is a host name.
 */
export const parseRegistry = (reference: string): string | undefined =>
  /^(localhost|[^/]*[.:A-Z][^/]*)\//.exec(reference)?.[1]

/**
 * Looks up a registry's login. Returns undefined if there is none or it cannot be read, since public images need none.
 */
export const findCredentials = async (
  engine: Engine,
  registry: string | undefined,
  folder = process.env.DOCKER_CONFIG || join(homedir(), '.docker'),
): Promise<Credentials | undefined> => {
  const config: DockerConfig | undefined = await readFile(join(folder, 'config.json'))
    .then(decodeText)
    .then(JSON.parse)
    .catch(() => undefined)
  if (!config) return undefined
  const serveraddress = await findAddress(engine, registry)
  if (serveraddress === '') return undefined
  const helper = config.credHelpers?.[serveraddress] ?? config.credsStore
  const found = helper ? await askHelper(helper, serveraddress) : readStoredLogin(config, serveraddress)
  const secret = found?.identitytoken ?? found?.password
  if (!secret) return undefined
  addSecret(secret)
  return { serveraddress, ...found }
}

const extractHost = (address: string): string => address.replace(/^\w+:\/\/|\/.*$/g, '')

/**
 * Returns the key under which `docker login` stores a registry. All host names of the default registry share one key.
 */
const findAddress = async (engine: Engine, registry: string | undefined): Promise<string> => {
  const info = await callEngine('ask the engine for its registry', () => engine.info())
  const defaultRegistry = String(info.IndexServerAddress ?? '')
  const domain = /^index\.(.+)/.exec(extractHost(defaultRegistry))?.[1]
  const names = domain === undefined ? [] : [domain, `index.${domain}`, `registry-1.${domain}`]
  return registry === undefined || names.includes(registry) ? defaultRegistry : registry
}

type Login = Omit<Credentials, 'serveraddress'>

const readStoredLogin = ({ auths }: DockerConfig, address: string): Login | undefined => {
  const stored = Object.entries(auths ?? {}).find(([key]) => extractHost(key) === extractHost(address))?.[1]
  if (stored?.identitytoken) return { identitytoken: stored.identitytoken }
  const [username = '', ...rest] = Buffer.from(stored?.auth ?? '', 'base64')
    .toString()
    .split(':')
  return { username, password: rest.join(':') }
}

/** The timeout for a credential helper. It is long, because the helper may ask the user to unlock a keychain. */
const HELPER_TIMEOUT_MS = 60_000

const askHelper = (helper: string, address: string): Promise<Login | undefined> =>
  execa(`docker-credential-${helper}`, ['get'], { input: address, timeout: HELPER_TIMEOUT_MS })
    .then(({ stdout }) => {
      const { Username, Secret } = JSON.parse(stdout) as { Username: string; Secret: string }
      return Username === '<token>' ? { identitytoken: Secret } : { username: Username, password: Secret }
    })
    .catch(() => undefined)
