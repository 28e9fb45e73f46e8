/** A message broker with one durable topic. It stores every message that it receives, including duplicates. */
import type { Key, Message, Program, World } from '../../../harness/index.ts'
import { type Answer, type Task, Tasks } from '../shared/tasks.ts'

export const BROKER = 'broker'
export const CONSUMER = 'consumer'
/** The maximum number of messages per request. */
export const BATCH = 64

/** A change to one entity (an aggregate, in Richardson's terms). The same object is published as the message. */
export interface Change {
  readonly key: Key
  readonly id: number
}

export const listChangeIds = (changes: readonly Change[], key: Key): readonly number[] =>
  changes.filter((change) => change.key === key).map(({ id }) => id)

export class Broker implements Program {
  private readonly tasks: Tasks

  constructor(private readonly world: World) {
    this.tasks = new Tasks(world)
  }

  receive(message: Message): void {
    this.tasks.serve(message, this.handle(message))
  }

  private *handle({ body }: Message): Task<Answer> {
    const { storage } = this.world
    if (body.type === 'Publish') for (const one of body.messages as Change[]) storage.append('topic', one)
    const offset = body.offset as number
    const answer = body.type === 'Fetch' ? { messages: storage.entries('topic').slice(offset, offset + BATCH) } : {}
    yield* this.tasks.sync()
    return answer
  }
}
