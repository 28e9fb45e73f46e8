/**
 * Gives a client the logins in DOCKER_AUTH_CONFIG, where GitLab puts them. `docker` reads that variable only since
 * version 28.3, and `podman` never does, so they get a configuration folder that has the logins.
 */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { z } from 'zod'
import { linkFolder } from '../../../../results/platform.ts'
import { UsageError } from '../../../base/errors.ts'
import { withTempFolder } from '../../../base/temp-folder.ts'
import { configFolder, describeControllerHost, readJson } from './connection/choose.ts'

const logins = z.object({
  auths: z.record(z.string(), z.unknown()).default({}),
  credHelpers: z.record(z.string(), z.string()).default({}),
  credsStore: z.string().optional(),
})

const parseLogins = (text: string): z.output<typeof logins> => {
  try {
    return logins.parse(JSON.parse(text))
  } catch {
    // The parser's message would quote a password.
    throw new UsageError('DOCKER_AUTH_CONFIG: expected JSON such as {"auths":{"REGISTRY":{"auth":"…"}}}')
  }
}

/** @param use gets the variables for the client */
export const withLoginsOfVariable = <T>(
  isPodman: boolean,
  use: (env: Readonly<Record<string, string>>) => Promise<T>,
): Promise<T> => {
  const { DOCKER_AUTH_CONFIG } = process.env
  if (!DOCKER_AUTH_CONFIG) return use({})
  const { auths, credHelpers, credsStore } = parseLogins(DOCKER_AUTH_CONFIG)
  const own = resolve(configFolder(describeControllerHost()))
  return withTempFolder((folder) => {
    const config = readJson(join(own, 'config.json')) ?? {}
    // An empty name of a helper makes `docker` read the file, whatever `credsStore` says. Podman has no such
    // store, and would try to run that helper.
    const noHelper = isPodman ? undefined : ''
    const withoutHelper = Object.fromEntries(Object.keys(auths).map((registry) => [registry, noHelper]))
    const merged = {
      ...config,
      auths: { ...config.auths, ...auths },
      credHelpers: { ...config.credHelpers, ...withoutHelper, ...credHelpers },
      ...(credsStore && { credsStore }),
    }
    writeFileSync(join(folder, 'config.json'), JSON.stringify(merged), { mode: 0o600 })
    // Plug-ins and the state of builders lie beside the file.
    for (const entry of existsSync(own) ? readdirSync(own, { withFileTypes: true }) : [])
      if (!entry.isFile() && entry.name !== 'config.json') linkFolder(join(own, entry.name), join(folder, entry.name))
    return use({ DOCKER_CONFIG: folder, DOCKER_AUTH_CONFIG: '' })
  })
}
