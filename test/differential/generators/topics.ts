// Conversations that create, describe and delete topics.

import { metadata } from '../../../src/kafka/messages/cluster-messages.ts'
import { deleteTopics } from '../../../src/kafka/messages/topic-messages.ts'
import type { Generator } from '../conversation.ts'
import { createTopic, grant } from './setup.ts'

export const TOPICS: Generator = {
  name: 'topics', weight: 2,
  async run(c) {
    const names = [c.name('a'), c.name('b')]
    const alice = c.connect('alice')
    await grant(c, 'alice', [['TOPIC', names[0]!, 'DESCRIBE']])
    await c.repeat(5, 10, [
      [2, () => createTopic(c, c.dice.pick(names), c.dice.int(1, 3))],
      [1, () => c.admin.send(deleteTopics, { topicNames: c.dice.some(names), timeoutMs: 30_000 }, c.dice.int(1, 5))],
      [3, () => c.dice.pick([c.admin, alice]).send(metadata, { topics: names.map((name) => ({ name })) })]])
  }
}
