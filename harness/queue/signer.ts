/**
 * Signs everything that a coordinator and its workers write to Redis, so access to Redis is not enough to start a run or
 * forge a result. The signature also covers the entry's Redis key (`place`), so an entry copied to another key is invalid.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { UsageError } from '../errors.ts'

export const SECRET_VARIABLE = 'SCHISM_QUEUE_SECRET'

/** Anyone who can read Redis can brute-force a short secret offline. */
const MIN_SECRET_LENGTH = 16

/** SHA-256 in hexadecimal digits. */
const SIGNATURE_LENGTH = 64

/** @throws UsageError if the secret is missing or short */
export const readSigner = (): Signer => {
  // A secret that comes from a file often ends with a line break on one machine only.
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
    // The quotes mark where the place ends and the content begins.
    return createHmac('sha256', this.#secret)
      .update(JSON.stringify(place))
      .update(content)
      .digest('hex')
  }

  verify(place: string, content: Buffer | string, signature: Buffer): boolean {
    const expected = Buffer.from(this.sign(place, content))
    return signature.length === expected.length && timingSafeEqual(signature, expected)
  }

  /** The content, with its signature in front. */
  seal(place: string, content: Buffer | string): Buffer {
    return Buffer.concat([Buffer.from(this.sign(place, content)), Buffer.from(content)])
  }

  /** @returns the content; undefined unless it was sealed for this place with the same secret */
  unseal(place: string, sealed: Buffer): Buffer | undefined {
    const content = sealed.subarray(SIGNATURE_LENGTH)
    return this.verify(place, content, sealed.subarray(0, SIGNATURE_LENGTH)) ? content : undefined
  }
}
