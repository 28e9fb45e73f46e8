/** Masks the secrets in captured bytes. Each keeps its length, so that the messages around it can still be parsed. */
import { replaceSecrets } from '../../../base/secrets.ts'

const toStars = (text: string): string => '*'.repeat(text.length)

const NAME = String.raw`[\w-]*(?:password|passwd|secret|api[-_]?key|(?:access|refresh|id|auth|session|csrf)[-_]?token|jwt)`

/** Secrets that schism cannot know, such as the token of a login. Group 1 is the text before the secret, and group 2 the secret. */
const PLACES = [
  new RegExp(String.raw`(\n(?:[\w-]*(?:authorization|cookie|token)|${NAME}): *)([^\r\n]+)`, 'gi'),
  new RegExp(String.raw`("${NAME}" *: *")((?:[^"\\]|\\.)+)`, 'gi'),
  // A short token is rather a lock's fencing token, which a proof needs.
  /("token" *: *")((?:[^"\\]|\\.){16,})/gi,
  new RegExp(String.raw`([?&\n](?:token|${NAME})=)([^&\s]+)`, 'gi'),
  // Redis: AUTH USER PASSWORD, also as a part of HELLO, and AUTH PASSWORD.
  /(\$4\r\nauth\r\n(?:\$\d+\r\n[^\r]*\r\n)?\$\d+\r\n)([^\r]+)/gi,
  // PostgreSQL: a password, or its hash.
  /^(p\0\0..)([ -~]+)(?=\0$)/gs,
]

export const maskPacket = (bytes: Buffer): Buffer => {
  const text = bytes.toString('latin1')
  const masked = PLACES.reduce(
    (done, place) =>
      done.replace(place, (_, before: string, secret: string) => before + toStars(secret)),
    replaceSecrets(text, toStars),
  )
  return masked === text ? bytes : Buffer.from(masked, 'latin1')
}
