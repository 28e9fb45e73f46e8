/** A fake Redis server with scripted replies, for testing clients. */
import { createServer, type Socket } from 'node:net'
import type { Loopback } from '../../../harness/testing/loopback.ts'

/** Maps a command name to its handler. */
export type CommandHandlers = Readonly<Record<string, (socket: Socket) => void>>

export const replyWith =
  (reply: string) =>
  (socket: Socket): void => {
    socket.write(reply)
  }

/**
 * Starts a server that answers OK to unscripted commands.
 * @returns its port, and the names of the commands received, in order
 */
export const startScriptedServer = async (
  loopback: Loopback,
  behaviour: CommandHandlers,
): Promise<{ readonly port: number; readonly commands: readonly string[] }> => {
  const commands: string[] = []
  const server = createServer((socket) => {
    socket.on('data', (chunk) => {
      for (const command of parseCommandNames(chunk.toString())) {
        commands.push(command)
        const act = behaviour[command] ?? replyWith('+OK\r\n')
        act(socket)
      }
    })
  })
  return { port: await loopback.listen(server), commands }
}

/** Extracts the command names from RESP text. Each command is an array whose first string is the name. */
const parseCommandNames = (text: string): string[] =>
  text
    .split(/(?:^|\r\n)\*\d+\r\n/)
    .filter((array) => array !== '')
    .map((array) => array.split('\r\n')[1]!.toLowerCase())
