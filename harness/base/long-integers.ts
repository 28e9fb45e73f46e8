/** Keeps the integers of JSON that JavaScript cannot hold. */

/** A string, or a number with at least 16 digits before any fraction. */
const STRING_OR_LONG_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|(?<![\d.])-?\d{16,}(?![\d.eE])/g

/** `JSON.parse` would round 64-bit IDs, so that different ones look the same. They become text. */
export const quoteUnsafeIntegers = (json: string): string =>
  json.replaceAll(STRING_OR_LONG_NUMBER, (found) =>
    found.startsWith('"') || Number.isSafeInteger(Number(found)) ? found : `"${found}"`,
  )
