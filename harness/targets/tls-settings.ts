/** Reads the files of `--tls-ca`, `--tls-cert` and `--tls-key`. */
import { readFileSync } from 'node:fs'
import { createSecureContext } from 'node:tls'
import type { TlsOptions } from '../../results/contracts/user-system.ts'
import { omitUndefined } from '../../results/defined.ts'
import type { TlsSettings } from '../backends/backend.ts'
import { messageOf, UsageError } from '../base/errors.ts'

const readPem = (option: string, file: string | undefined): string | undefined => {
  if (file === undefined) return undefined
  try {
    const text = readFileSync(file, 'utf8')
    if (text.includes('-----BEGIN ')) return text
  } catch (error) {
    throw new UsageError(`--tls-${option} ${file}: ${messageOf(error)}`)
  }
  throw new UsageError(`--tls-${option} ${file}: expected a PEM file`)
}

/** Undefined if clients use no TLS. Each of the files implies it. @throws UsageError */
export const readTlsSettings = (
  { tls, tlsCa, tlsCert, tlsKey }: TlsOptions,
  client?: string,
): TlsSettings | undefined => {
  if (!tls && (tlsCa ?? tlsCert ?? tlsKey) === undefined) return undefined
  if (client === 'mysql')
    throw new UsageError(
      '--tls: the client mysql cannot use it; use a system file or a client program whose driver can',
    )
  if ((tlsCert === undefined) !== (tlsKey === undefined))
    throw new UsageError('expected both --tls-cert and --tls-key, or neither')
  const files = omitUndefined({ ca: readPem('ca', tlsCa), cert: readPem('cert', tlsCert), key: readPem('key', tlsKey) })
  try {
    createSecureContext(files)
  } catch (error) {
    throw new UsageError(`--tls-cert and --tls-key: ${messageOf(error)}`)
  }
  return { ...files, asksAsPostgres: client === 'postgres' }
}
