/**
 * The protocol that containerized nodes and their clients speak: newline-delimited JSON over TCP. A node acknowledges
 * all incoming data with an empty line. Without that, the sender could not tell a partitioned or paused peer from a
 * healthy one, and would have to wait for TCP retransmissions, which back off during a partition.
 */
import type { Socket } from 'node:net'
import type { Message } from '../../../plugin/program.ts'

/** The port on which nodes listen for both peers and clients. */
export const PORT = 7400

export const encodeMessage = (message: Message): string => `${JSON.stringify(message)}\n`

export const acknowledge = (socket: Socket): void => {
  socket.on('data', () => socket.write('\n'))
}

/** Maximum line length in characters, in case the peer never sends a newline. */
const LONGEST_LINE = 64 * 2 ** 20

/** Reads messages from a connection, and closes it if a line is too long or is not valid JSON. */
export const readMessages = (socket: Socket, receive: (message: Message) => void): void => {
  let unfinished = ''
  socket.setEncoding('utf8')
  socket.on('data', (chunk: string) => {
    const lines = chunk.split('\n')
    lines[0] = unfinished + lines[0]
    unfinished = lines.pop()!
    if (unfinished.length > LONGEST_LINE) socket.destroy()
    for (const line of lines) {
      const message = line === '' ? undefined : parse(line)
      if (message !== undefined) receive(message)
      else if (line !== '') socket.destroy()
    }
  })
}

const parse = (line: string): Message | undefined => {
  try {
    return JSON.parse(line) as Message
  } catch {
    return undefined
  }
}
