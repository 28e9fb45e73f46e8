/** Reads the output of containers as the engine sends it. */

/**
 * The engine multiplexes stdout and stderr into frames: an 8-byte header (stream, 3 zeros, length) and a payload.
 * Concatenates the payloads; the last frame may be truncated.
 */
export const joinFrames = (framed: Buffer): Buffer => Buffer.concat(splitFrames(framed))

export const splitFrames = (framed: Buffer): readonly Buffer[] => {
  const payloads: Buffer[] = []
  for (let at = 0; at + 8 <= framed.length;) {
    const end = at + 8 + framed.readUInt32BE(at + 4)
    payloads.push(framed.subarray(at + 8, end))
    at = end
  }
  return payloads
}
