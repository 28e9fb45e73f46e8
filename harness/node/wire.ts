/**
 * The protocol between nodes in containers and their clients: JSON messages over TCP, one a line. A node acknowledges
 * whatever it receives with an empty line. Otherwise the sender could not tell a cut or frozen connection from a good
 * one, and TCP's retries after a cut become slow.
 */
import type { Socket } from 'node:net'
import type { Message } from '../plugin/program.ts'

/** Where nodes listen, for each other and for clients. */
export const PORT = 7400

export const encode = (message: Message): string => `${JSON.stringify(message)}\n`

export const acknowledge = (socket: Socket): void => {
  socket.on('data', () => socket.write('\n'))
}

/** The other end may send without ever ending its line; characters. */
const LONGEST_LINE = 64 * 2 ** 20

/** Reads messages from a connection, and closes it if something else arrives. */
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
