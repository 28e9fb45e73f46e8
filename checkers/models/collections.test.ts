import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import type { Model } from '../core/model.ts'
import { linearizable } from '../strong-consistency/linearizable/index.ts'
import { parseHistoryLines } from '../testing/histories.ts'
import priorityQueue from './priority-queue.ts'
import queue from './queue.ts'
import set from './set.ts'
import stack from './stack.ts'

interface Case {
  readonly claim: string
  readonly model: Model
  readonly valid: boolean | 'unknown'
  readonly text: readonly string[]
}

// Herlihy and Wing, "Linearizability: A Correctness Condition for Concurrent Objects", TOPLAS 1990,
// figure 1: histories of a queue with the processes A (0), B (1) and C (2), and x = 1, y = 2, z = 3.
const herlihyWing: readonly Case[] = [
  {
    claim: 'H1: concurrent enqueues may take effect in either order',
    model: queue,
    valid: true,
    text: [
      '0 invoke enqueue 1',
      '1 invoke enqueue 2',
      '1 ok enqueue 2',
      '0 ok enqueue 1',
      '1 invoke dequeue',
      '1 ok dequeue 1',
      '0 invoke dequeue',
      '0 ok dequeue 2',
      '0 invoke enqueue 3',
    ],
  },
  {
    claim: 'H2: dequeuing y first is a violation if x was enqueued before y',
    model: queue,
    valid: false,
    text: [
      '0 invoke enqueue 1',
      '0 ok enqueue 1',
      '1 invoke enqueue 2',
      '0 invoke dequeue',
      '1 ok enqueue 2',
      '0 ok dequeue 2',
    ],
  },
  {
    claim: 'H3: an enqueue that has not completed may have taken effect',
    model: queue,
    valid: true,
    text: ['0 invoke enqueue 1', '1 invoke dequeue', '1 ok dequeue 1'],
  },
  {
    claim: 'H4: dequeuing the same element twice is a violation',
    model: queue,
    valid: false,
    text: [
      '0 invoke enqueue 1',
      '1 invoke enqueue 2',
      '0 ok enqueue 1',
      '1 ok enqueue 2',
      '0 invoke dequeue',
      '2 invoke dequeue',
      '0 ok dequeue 2',
      '2 ok dequeue 2',
    ],
  },
]

// The violation patterns of queues and stacks, from Bouajjani, Emmi, Enea and Hamza, "On Reducing Linearizability to
// State Reachability", ICALP 2015, and Henzinger, Sezgin and Vafeiadis, "Aspect-Oriented Linearizability Proofs",
// CONCUR 2013.
const badPatterns: readonly Case[] = [
  {
    claim: 'VFresh: dequeuing an element before it was enqueued is a violation',
    model: queue,
    valid: false,
    text: ['0 invoke dequeue', '0 ok dequeue 1', '0 invoke enqueue 1', '0 ok enqueue 1'],
  },
  {
    claim: 'VOrd: dequeuing the second element while the first is still queued is a violation',
    model: queue,
    valid: false,
    text: [
      '0 invoke enqueue 1',
      '0 ok enqueue 1',
      '0 invoke enqueue 2',
      '0 ok enqueue 2',
      '0 invoke dequeue',
      '0 ok dequeue 2',
    ],
  },
  {
    claim: 'VWit: a dequeue must not return nothing if the queue was never empty while it ran',
    model: queue,
    valid: false,
    text: [
      '0 invoke enqueue 1',
      '0 ok enqueue 1',
      '1 invoke dequeue',
      '0 invoke enqueue 2',
      '0 ok enqueue 2',
      '0 invoke dequeue',
      '0 ok dequeue 1',
      '1 ok dequeue null',
    ],
  },
  {
    claim: 'a dequeue may return nothing if the first element can leave before the second is enqueued',
    model: queue,
    valid: true,
    text: [
      '0 invoke enqueue 1',
      '0 ok enqueue 1',
      '1 invoke dequeue',
      '0 invoke dequeue',
      '2 invoke enqueue 2',
      '0 ok dequeue 1',
      '2 ok enqueue 2',
      '1 ok dequeue null',
    ],
  },
  {
    claim: 'popping the bottom element while another element is above it is a violation',
    model: stack,
    valid: false,
    text: ['0 invoke push 1', '0 ok push 1', '0 invoke push 2', '0 ok push 2', '0 invoke pop', '0 ok pop 1'],
  },
  {
    claim: 'a pop may return the lower element if it overlaps the push of the upper element',
    model: stack,
    valid: true,
    text: ['0 invoke push 1', '0 ok push 1', '0 invoke push 2', '1 invoke pop', '1 ok pop 1', '0 ok push 2'],
  },
]

const others: readonly Case[] = [
  {
    claim: 'a dequeue of unknown outcome may have removed the first element',
    model: queue,
    valid: true,
    text: [
      '0 invoke enqueue 1',
      '0 ok enqueue 1',
      '0 invoke enqueue 2',
      '0 ok enqueue 2',
      '1 invoke dequeue',
      '1 info dequeue !timeout',
      '0 invoke dequeue',
      '0 ok dequeue 2',
    ],
  },
  {
    claim: 'a failed dequeue removes no element, so the queue cannot be empty afterwards',
    model: queue,
    valid: false,
    text: [
      '0 invoke enqueue 1',
      '0 ok enqueue 1',
      '1 invoke dequeue',
      '1 fail dequeue !refused',
      '0 invoke dequeue',
      '0 ok dequeue null',
    ],
  },
  {
    claim: 'extracting a number while a smaller number is present is a violation',
    model: priorityQueue,
    valid: false,
    text: [
      '0 invoke insert 10',
      '0 ok insert 10',
      '0 invoke insert 9',
      '0 ok insert 9',
      '0 invoke extract-min',
      '0 ok extract-min 10',
    ],
  },
  {
    claim: 'a number that was inserted twice can be extracted twice',
    model: priorityQueue,
    valid: true,
    text: [
      '0 invoke insert 3',
      '0 ok insert 3',
      '0 invoke insert 3',
      '0 ok insert 3',
      '0 invoke delete-min',
      '0 ok delete-min 3',
      '0 invoke delete-min',
      '0 ok delete-min 3',
      '0 invoke delete-min',
      '0 ok delete-min null',
    ],
  },
  {
    claim: 'enqueuing null gives an unknown verdict, because null also means an empty queue',
    model: queue,
    valid: 'unknown',
    text: ['0 invoke enqueue null', '0 ok enqueue null'],
  },
  {
    claim: 'inserting a string gives an unknown verdict, because only numbers are ordered',
    model: priorityQueue,
    valid: 'unknown',
    text: ['0 invoke insert "a"', '0 ok insert "a"'],
  },
  {
    claim: 'an add that reports no change is a violation if the element was never added',
    model: set,
    valid: false,
    text: ['0 invoke add 1', '0 ok add false'],
  },
  {
    claim: 'removing an absent element is valid if the remove does not report that it was present',
    model: set,
    valid: true,
    text: ['0 invoke remove 1', '0 ok remove 1', '0 invoke contains 1', '0 ok contains false'],
  },
  {
    claim: 'a remove that reports no result may take effect before an overlapping add',
    model: set,
    valid: true,
    text: [
      '0 invoke add 1',
      '1 invoke remove 1',
      '1 ok remove 1',
      '0 ok add 1',
      '0 invoke contains 1',
      '0 ok contains true',
    ],
  },
  {
    claim: 'two reads that see two concurrent adds in opposite orders are a violation',
    model: set,
    valid: false,
    text: [
      '0 invoke add 1',
      '1 invoke add 2',
      '2 invoke read',
      '2 ok read [1]',
      '3 invoke read',
      '3 ok read [2]',
      '0 ok add 1',
      '1 ok add 2',
    ],
  },
  {
    claim: 'the order of the elements in a read does not matter',
    model: set,
    valid: true,
    text: [
      '0 invoke add 1',
      '1 invoke add 2',
      '0 ok add 1',
      '1 ok add 2',
      '2 invoke read',
      '2 ok read [2,1]',
      '2 invoke read',
      '2 ok read [1,2]',
    ],
  },
  {
    claim: 'a contains that returns neither true nor false gives an unknown verdict',
    model: set,
    valid: 'unknown',
    text: ['0 invoke contains 1', '0 ok contains 1'],
  },
]

for (const [source, cases] of Object.entries({
  'examples of Herlihy and Wing': herlihyWing,
  'known violation patterns': badPatterns,
  'edge cases': others,
}))
  describe(source, () => {
    for (const { claim, model, valid, text } of cases)
      test(`${model.name}: ${claim}`, () => {
        expect(linearizable(model)(parseHistoryLines(...text), unlimited).valid).toBe(valid)
      })
  })
