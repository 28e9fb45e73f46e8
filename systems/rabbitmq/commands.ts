/**
 * A client that runs raw commands from a plan file:
 * - `{"call": METHOD, "with": [ARGUMENTS]}`: a method of the driver's channel, such as `assertQueue`. Completes with
 *   its answer.
 * - `{"publish": [[EXCHANGE, ROUTING KEY, TEXT], …], "times": n, "forMs": n}`: publishes all, in this order, and n
 *   times. Completes with the number of messages that the broker confirmed in time.
 * - `{"consume": QUEUE, "tag": TAG, "forMs": n}`: subscribes. Completes with the texts that came in this time. They are
 *   not acknowledged, and the subscription stays.
 * - `{"run": [PROGRAM, ARGUMENTS]}`: a program on the client's node, such as `rabbitmqctl`. Completes with its output.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { CommandCall, Json, OpenClient } from '../../harness/index.ts'
import { createCommandClient } from '../shared/commands.ts'
import { RabbitConnection } from './connection.ts'

type Command =
  | { readonly call: string; readonly with?: readonly Json[] }
  | {
      readonly publish: readonly (readonly [exchange: string, key: string, text: string])[]
      readonly times?: number
      readonly forMs: number
    }
  | { readonly consume: string; readonly tag: string; readonly forMs: number }
  | { readonly run: readonly string[] }

export const openCommands: OpenClient<CommandCall> = async (context) => {
  const { cluster, node } = context
  const connection = await RabbitConnection.open(node)
  const { channel } = connection
  return createCommandClient(context, connection, async (send) => {
    const command = send as unknown as Command
    if ('run' in command) return cluster.exec(node.name, command.run)
    if ('call' in command) {
      const method = Reflect.get(channel, command.call) as (...args: unknown[]) => unknown
      return ((await method.apply(channel, [...(command.with ?? [])])) ?? null) as Json
    }
    if ('publish' in command) {
      let confirmed = 0
      const all = Array.from({ length: command.times ?? 1 }, () => command.publish).flat()
      const confirms = all.map(
        ([exchange, key, text]) =>
          new Promise<void>((resolve) => {
            channel.publish(exchange, key, Buffer.from(text), {}, (error: unknown) => {
              if (error === null) confirmed++
              resolve()
            })
          }),
      )
      await Promise.race([Promise.all(confirms), pause(command.forMs)])
      return confirmed
    }
    const texts: string[] = []
    const { consume, tag, forMs } = command
    await channel.consume(
      consume,
      (message) => {
        if (message !== null) texts.push(message.content.toString())
      },
      { consumerTag: tag },
    )
    await pause(forMs)
    return texts
  })
}
