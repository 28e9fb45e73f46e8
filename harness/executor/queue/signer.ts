/**
 * Signs everything that a coordinator and its workers write to Redis, so access to Redis is not enough to start a run
 * or forge a result. The signature also covers the entry's Redis key (`place`), so an entry copied to another key is
 * invalid.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { UsageError } from '../../base/errors.ts'

export const SECRET_VARIABLE = 'SCHISM_QUEUE_SECRET'

/** Short secrets are rejected, because anyone who can read Redis could brute-force them offline. */
const MIN_SECRET_LENGTH = 16

/** The length of an HMAC-SHA-256 signature in hexadecimal digits. */
const SIGNATURE_LENGTH = 64

/** Creates a signer from the secret in the environment. @throws UsageError if the secret is missing or short */
export const readSigner = (): Signer => {
  // Trim the secret: if it comes from a file, it may end with a newline on one machine but not on another.
  const secret = process.env[SECRET_VARIABLE]?.trim() ?? ''
  if (secret.length >= MIN_SECRET_LENGTH) return new Signer(secret)
  throw new UsageError(
    `${SECRET_VARIABLE}: ${secret === '' ? 'not set' : 'too short'}, expected a secret of at least ${MIN_SECRET_LENGTH} ` +
      'characters that the command and its workers share; "openssl rand -hex 32" makes one',
  )
}

export class Signer {
  readonly #secret: string

  constructor(secret: string) {
    this.#secret = secret
  }

  sign(place: string, content: Buffer | string): string {
    // JSON-quote the Redis key, so that the boundary between key and content is unambiguous.
    return createHmac('sha256', this.#secret).update(JSON.stringify(place)).update(content).digest('hex')
  }

  verify(place: string, content: Buffer | string, signature: Buffer): boolean {
    const expected = Buffer.from(this.sign(place, content))
    return signature.length === expected.length && timingSafeEqual(signature, expected)
  }

  /** Signs the content for the Redis key `place`, and returns the signature followed by the content. */
  seal(place: string, content: Buffer | string): Buffer {
    return Buffer.concat([Buffer.from(this.sign(place, content)), Buffer.from(content)])
  }

  /** Verifies the output of `seal` and returns its content. Returns undefined if the key or the secret differs. */
  unseal(place: string, sealed: Buffer): Buffer | undefined {
    const content = sealed.subarray(SIGNATURE_LENGTH)
    return this.verify(place, content, sealed.subarray(0, SIGNATURE_LENGTH)) ? content : undefined
  }
}
