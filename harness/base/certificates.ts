/**
 * Certificates for the outside hosts of a test (RFC 5280, RFC 8410). A run must repeat byte for byte, so the keys are
 * fixed, and Ed25519 signs without randomness. They protect nothing, and only the nodes of a run trust them.
 */
import { createPrivateKey, createPublicKey, sign, X509Certificate } from 'node:crypto'

const hex = (text: string): Buffer => Buffer.from(text, 'hex')

/** One element of DER. */
const encode = (tag: number, ...parts: readonly (Buffer | string)[]): Buffer => {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)))
  const { length } = body
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255]
  return Buffer.concat([Buffer.from([tag, ...size]), body])
}

const TAG = { integer: 2, bits: 3, bytes: 4, oid: 6, text: 12, utcTime: 23, time: 24, set: 0x31, dnsName: 0x82 }
const OID = {
  commonName: '550403',
  keyId: '551d0e',
  usage: '551d0f',
  names: '551d11',
  limits: '551d13',
  issuerId: '551d23',
}
const sequence = (...parts: readonly Buffer[]): Buffer => encode(0x30, ...parts)
const TRUE = hex('0101ff')
const VERSION_3 = hex('a003020102')
const ED25519 = hex('300506032b6570')
const SIGNS_CERTIFICATES = hex('03020204')
const AUTHORITY = 'schism test authority'

const encodeName = (name: string): Buffer =>
  sequence(encode(TAG.set, sequence(encode(TAG.oid, hex(OID.commonName)), encode(TAG.text, name))))

const encodeExtension = (oid: string, value: Buffer, isCritical = false): Buffer =>
  sequence(encode(TAG.oid, hex(oid)), ...(isCritical ? [TRUE] : []), encode(TAG.bytes, value))

const deriveKey = (serial: number) => {
  const seed = encode(TAG.bytes, encode(TAG.bytes, Buffer.alloc(32, serial)))
  return createPrivateKey({
    key: sequence(encode(TAG.integer, hex('00')), ED25519, seed),
    format: 'der',
    type: 'pkcs8',
  })
}

/** The authority has the serial number 1. */
const issue = (serial: number, subject: string, extensions: readonly Buffer[]): string => {
  const body = sequence(
    VERSION_3,
    encode(TAG.integer, Buffer.from([serial])),
    ED25519,
    encodeName(AUTHORITY),
    sequence(encode(TAG.utcTime, '700101000000Z'), encode(TAG.time, '99991231235959Z')),
    encodeName(subject),
    createPublicKey(deriveKey(serial)).export({ format: 'der', type: 'spki' }),
    encode(0xa3, sequence(...extensions)),
  )
  const signature = encode(TAG.bits, hex('00'), sign(null, body, deriveKey(1)))
  return new X509Certificate(sequence(body, ED25519, signature)).toString()
}

/** Returns the certificate of an authority, and a key and a certificate for these names, all as PEM. */
export const createCertificates = (hosts: readonly string[]) => ({
  authority: issue(1, AUTHORITY, [
    encodeExtension(OID.limits, sequence(TRUE), true),
    encodeExtension(OID.usage, SIGNS_CERTIFICATES, true),
    encodeExtension(OID.keyId, encode(TAG.bytes, AUTHORITY)),
  ]),
  key: deriveKey(2).export({ format: 'pem', type: 'pkcs8' }),
  cert: issue(2, 'outside hosts', [
    encodeExtension(OID.names, sequence(...hosts.map((host) => encode(TAG.dnsName, host)))),
    encodeExtension(OID.issuerId, sequence(encode(0x80, AUTHORITY))),
  ]),
})
