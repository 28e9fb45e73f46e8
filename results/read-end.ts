/** Reads the tail of a file that may be long, such as a node's log. */
import { fstatSync, readSync } from 'node:fs'
import { openRegularFile, withDescriptor } from './regular-file.ts'

/** Returns the last `maxBytes` bytes as text, and the number of bytes before them. */
export const readTail = (path: string, maxBytes: number): { readonly text: string; readonly unreadBytes: number } =>
  withDescriptor(openRegularFile(path), (descriptor) => {
    const { size } = fstatSync(descriptor)
    const bytes = Buffer.alloc(Math.min(size, maxBytes))
    const length = readSync(descriptor, bytes, 0, bytes.length, size - bytes.length)
    return { text: bytes.toString('utf8', 0, length), unreadBytes: size - bytes.length }
  })
