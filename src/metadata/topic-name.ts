// Checks topic names, which are also names of directories and parts of metrics.

import { fault, type Fault } from '../base/error-code.ts'

const LENGTH_MAX = 249
/** Where groups keep their members and committed offsets. */
export const OFFSETS_TOPIC = '__consumer_offsets'
/** Where transactions keep how far they are. */
export const TRANSACTIONS_TOPIC = '__transaction_state'
/** Topics in which Kafka's coordinators keep their state: they make these themselves, with settings of their own. */
const INTERNAL: ReadonlySet<string> = new Set([OFFSETS_TOPIC, TRANSACTIONS_TOPIC, '__share_group_state'])

/** True for a topic that no client makes by merely naming it. */
export function isInternalTopic(name: string): boolean {
  return INTERNAL.has(name)
}

/** For whoever writes to a topic of a coordinator, or deletes its records. */
export function internalTopicFault(name: string): Fault {
  return fault('INVALID_TOPIC_EXCEPTION', `topic ${name} is internal: clients only read it`)
}

/** Undefined when `name` is one. */
export function topicNameFault(name: string): Fault | undefined {
  if (/^[A-Za-z0-9._-]+$/.test(name) && name.length <= LENGTH_MAX && name !== '.' && name !== '..') return undefined
  return fault(
    'INVALID_TOPIC_EXCEPTION',
    `topic name ${JSON.stringify(name.slice(0, LENGTH_MAX))} is not ` +
      `1 to ${LENGTH_MAX} of [A-Za-z0-9._-], other than . and ..`
  )
}

/** In names of metrics both `.` and `_` become an underscore (KAFKA-2337). */
export class TopicCollisions {
  readonly #byFolded = new Map<string, string>()
  #unread: Iterable<string>

  /** `existing` is read when the first name with one of these characters is checked. */
  constructor(existing: Iterable<string>) {
    this.#unread = existing
  }

  add(name: string): void {
    const folded = name.replaceAll('.', '_')
    // Topics of earlier releases may collide already. Then every name differs from one of them.
    this.#byFolded.set(folded, this.#byFolded.has(folded) ? '' : name)
  }

  check(name: string): Fault | undefined {
    if (!/[._]/.test(name)) return undefined
    for (const other of this.#unread) this.add(other)
    this.#unread = []
    return (this.#byFolded.get(name.replaceAll('.', '_')) ?? name) === name
      ? undefined
      : fault('INVALID_TOPIC_EXCEPTION', `topic ${name} collides with a topic whose name differs only in . and _`)
  }
}
