// Holds the topics and users of a test case, and provides helpers that pick a random topic or user. The helpers
// sometimes return an invalid name or id on purpose.

import { deleteTopics } from '../../../../src/lib/kafka/messages/topic-messages.ts'
import type { Operation } from '../../../../src/lib/metadata/acl.ts'
import type { Connection, Conversation } from '../conversation.ts'
import { createTopic, grant, ONE_SEGMENT, UNKNOWN_TOPIC_ID, type CreatedTopic } from './setup.ts'

export const TIMEOUT_MS = 30_000
const TOPIC_OPERATIONS: readonly Operation[] = [
  'READ',
  'WRITE',
  'CREATE',
  'DELETE',
  'ALTER',
  'DESCRIBE',
  'DESCRIBE_CONFIGS',
  'ALTER_CONFIGS',
  'ALL'
]

export class TopicFixture {
  readonly c: Conversation
  /** Valid topic names. Only some of these topics exist. */
  readonly names: readonly string[]
  /** Every topic that has existed, oldest first. */
  readonly topics: CreatedTopic[] = []
  readonly #restricted: readonly Connection[]

  constructor(c: Conversation) {
    this.c = c
    this.names = ['a', 'b', 'c'].map((name) => c.name(name))
    this.#restricted = (['alice', 'alice', 'auditor', 'operator'] as const).map((user) => c.connect(user))
  }

  /** Creates the first two topics, and grants alice random permissions. */
  static async create(c: Conversation, configs: () => Record<string, string> = () => ({})): Promise<TopicFixture> {
    const fixture = new TopicFixture(c)
    for (const name of fixture.names.slice(0, 2)) {
      fixture.topics.push(await createTopic(c, name, c.dice.int(1, 3), configs()))
    }
    await grant(
      c,
      'alice',
      fixture.names.flatMap((name) =>
        c.dice.some(TOPIC_OPERATIONS, 0, 3).map((operation) => ['TOPIC', name, operation] as const)
      )
    )
    return fixture
  }

  caller(): Connection {
    return this.c.dice.mostly(this.c.admin, this.#restricted, 0.3)
  }

  name(): string {
    const { c } = this
    return c.dice.weighted([
      [10, this.names[0]!],
      [6, this.names[1]!],
      [2, this.names[2]!],
      [1, c.dice.pick([c.name('not valid'), c.name('x'.repeat(241)), '', '..'])]
    ])
  }

  /** Returns between 1 and `max` topic names, occasionally with a duplicate. */
  someNames(max = 3): string[] {
    return this.withRareDuplicates(this.c.dice.times(1, max, () => this.name()))
  }

  /** Usually returns the id of the latest topic called `name`, and occasionally a stale or unknown id. */
  idOf(name: string): string {
    const ids = this.topics.filter((topic) => topic.name === name).map(({ topicId }) => topicId)
    return this.c.dice.mostly(ids.at(-1) ?? UNKNOWN_TOPIC_ID, [...ids, UNKNOWN_TOPIC_ID])
  }

  partition(): number {
    return this.c.dice.weighted([
      [20, 0],
      [6, 1],
      [2, 2],
      [1, 7],
      [1, -1]
    ])
  }

  somePartitions(): number[] {
    return this.withRareDuplicates(this.c.dice.times(1, 2, () => this.partition()))
  }

  withRareDuplicates<T>(values: readonly T[]): T[] {
    return [...(this.c.dice.chance(0.1) ? values : new Set(values))]
  }

  /** Deletes a topic, and usually re-creates it. */
  async recreate(): Promise<void> {
    const { c } = this
    const name = c.dice.pick(this.names)
    await c.admin.send(deleteTopics, { topicNames: [name], timeoutMs: TIMEOUT_MS }, c.version(deleteTopics, 1, 5))
    if (c.dice.chance(0.8)) this.topics.push(await createTopic(c, name, c.dice.int(1, 3), ONE_SEGMENT))
  }
}
