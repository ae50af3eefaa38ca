// Simulates group members that subscribe with a regular expression. They use the consumer protocol (KIP-848).
//
// Kafka resolves a regular expression in the background, and refreshes it at most every 10 s. Each expression therefore
// gets its own group, whose member rejoins until it is assigned the matching topics.

import {
  consumerGroupDescribe,
  consumerGroupHeartbeat,
  offsetDelete
} from '../../../../src/lib/kafka/messages/group-messages.ts'
import type { Conversation, Generator } from '../conversation.ts'
import { LONG_TIMEOUT_MS } from './group-fixture.ts'
import { createTopic, grant } from './setup.ts'

/** Alice is authorized to describe only the first two topics. */
const TOPICS = ['named', 'a.1', 'A-22']
/**
 * Pairs of a regular expression (without the conversation's name prefix) and the topics that it matches. The last five
 * expressions are invalid in RE2.
 */
const EXPRESSIONS: readonly (readonly [string, readonly string[]])[] = [
  ['a.*', ['a.1']],
  ['(?i)a.*', ['a.1', 'A-22']],
  ['[aA].\\d+', ['a.1', 'A-22']],
  ['..\\d', ['a.1']],
  ['\\Qa.1\\E', ['a.1']],
  ['[[:upper:]]-2{2}$', ['A-22']],
  ['\\pL\\W(?P<n>1|22)', ['a.1', 'A-22']],
  ['(?U).*\\d\\z', ['a.1', 'A-22']],
  ['a', []],
  ['(', []],
  ['(?=a).*', []],
  ['(a)\\1', []],
  ['a*+', []],
  ['[b-a]', []]
]

export const REGEX_SUBSCRIPTIONS: Generator = {
  name: 'regex-subscriptions',
  weight: 0.4,
  async run(c) {
    for (const topic of TOPICS) await createTopic(c, c.name(topic), c.dice.int(1, 2))
    const groupIds = c.dice.times(2, 5, (index) => c.name(`group-${index}`))
    await grant(c, 'alice', [
      ...groupIds.map((groupId) => ['GROUP', groupId, 'READ'] as const),
      ...TOPICS.slice(0, 2).map((topic) => ['TOPIC', c.name(topic), 'DESCRIBE'] as const)
    ])
    for (const groupId of groupIds) await subscribe(c, groupId)
  }
}

async function subscribe(c: Conversation, groupId: string): Promise<void> {
  const { admin, dice } = c
  const [expression, matching] = dice.pick(EXPRESSIONS)
  const isRestricted = dice.chance(0.3)
  const matched = matching.filter((topic) => !isRestricted || TOPICS.indexOf(topic) < 2).length
  const subscribedTopicNames = dice.pick([null, [], [c.name('named')]])
  const expected = matched + (subscribedTopicNames?.length ?? 0)
  const member = { groupId, memberId: 'member' }
  const { errorCode } = await (isRestricted ? c.connect('alice') : admin).poll(
    consumerGroupHeartbeat,
    {
      ...member,
      memberEpoch: 0,
      rebalanceTimeoutMs: LONG_TIMEOUT_MS,
      subscribedTopicNames,
      subscribedTopicRegex: c.name(expression),
      topicPartitions: []
    },
    (response) => response.errorCode !== 0 || response.assignment?.topicPartitions.length === expected,
    1
  )
  if (errorCode !== 0) return
  // Without a matching topic, there is no way to tell whether Kafka has resolved the expression.
  if (matched > 0) {
    await admin.send(consumerGroupDescribe, { groupIds: [groupId], includeAuthorizedOperations: false })
    await admin.send(offsetDelete, {
      groupId,
      topics: TOPICS.map((topic) => ({ name: c.name(topic), partitions: [{ partitionIndex: 0 }] }))
    })
  }
  await admin.send(consumerGroupHeartbeat, { ...member, memberEpoch: -1 })
}
