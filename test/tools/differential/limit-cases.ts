// Requests at and just past each limit on the contents of a Kafka request, with the expected outcomes. Most of them only
// validate or name missing resources, so that they are cheap and leave nothing behind.

import type { ErrorName } from '../../../src/lib/base/error-code.ts'
import { describeConfigs, listConfigResources } from '../../../src/lib/kafka/messages/config-messages.ts'
import {
  consumerGroupHeartbeat,
  findCoordinator,
  joinGroup,
  leaveGroup,
  syncGroup
} from '../../../src/lib/kafka/messages/group-messages.ts'
import { produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import {
  alterPartitionReassignments,
  electLeaders,
  listPartitionReassignments
} from '../../../src/lib/kafka/messages/topic-messages.ts'
import { numbered, type BulkAdmin } from '../../support/admin-requests.ts'

type LimitOutcome = ErrorName | 'NONE' | 'closed'
type OutcomePair = readonly [atLimit: LimitOutcome, pastLimit: LimitOutcome]
interface CodedResult {
  readonly errorCode: number
}

export interface LimitCase {
  readonly what: string
  readonly limit: number
  readonly send: (admin: BulkAdmin, count: number) => Promise<CodedResult | readonly CodedResult[]>
  readonly weir: OutcomePair
  readonly kafka: OutcomePair
}

const MIB = 1024 * 1024
const UNKNOWN = 'UNKNOWN_TOPIC_OR_PARTITION'
const POLICY = 'POLICY_VIOLATION'
const INVALID = 'INVALID_REQUEST'
const NAME = 'limit'
const validateOnly = true
const names = (count: number) => numbered(NAME, count)
const indexes = (count: number) => Array.from({ length: count }, (_, index) => index)
const resets = (count: number) => numbered('missing.topic.setting', count).map((name) => ({ name, value: null }))

/** By default, Kafka has no such limit, and responds to both requests as Weir does to the first. */
function limitCase(
  what: string,
  limit: number,
  send: LimitCase['send'],
  weir: OutcomePair,
  kafka: OutcomePair = [weir[0], weir[0]]
): LimitCase {
  return { what, limit, send, weir, kafka }
}

/** A list that is forwarded in parts has a case for the size of a part, and a case for the limit on the whole list. */
function splitCases(
  what: string,
  limit: number,
  send: (admin: BulkAdmin, names: string[]) => ReturnType<LimitCase['send']>,
  outcome: LimitOutcome,
  kafka?: OutcomePair
): LimitCase[] {
  const sendCount: LimitCase['send'] = (admin, count) => send(admin, names(count))
  return [
    limitCase(what, 1_000, sendCount, [outcome, outcome]),
    limitCase(what, limit, sendCount, [outcome, INVALID], kafka)
  ]
}

async function reassign({ client }: BulkAdmin, { length }: readonly unknown[]) {
  const partitions = indexes(length).map((partitionIndex) => ({ partitionIndex, replicas: [1] }))
  const response = await client.send(alterPartitionReassignments, 0, { topics: [{ name: NAME, partitions }] })
  return response.errorCode === 0 ? response.responses[0]!.partitions : response
}

async function elect({ client }: BulkAdmin, count: number) {
  const response = await client.send(electLeaders, 2, {
    topicPartitions: [{ topic: NAME, partitions: indexes(count) }]
  })
  return response.errorCode === 0 ? response.replicaElectionResults[0]!.partitionResult : response
}

async function describeTopics({ client }: BulkAdmin, count: number) {
  const resources = names(count).map((resourceName) => ({ resourceType: 2, resourceName, configurationKeys: null }))
  return (await client.send(describeConfigs, 4, { resources })).results
}

async function allowAndRevoke(admin: BulkAdmin, topics: readonly string[]) {
  const results = await admin.allowRead(topics)
  await admin.deleteAcls([...new Set(topics)])
  return results
}

function sync({ client }: BulkAdmin, memberIds: readonly string[], bytes = 0) {
  const assignments = memberIds.map((memberId) => ({ memberId, assignment: new Uint8Array(bytes) }))
  return client.send(syncGroup, 0, { groupId: 'g', generationId: 1, memberId: 'm', assignments })
}

/** `sync` adds two characters of its own. */
function syncText(admin: BulkAdmin, bytes: number) {
  const rest = bytes - 2
  return sync(admin, [...indexes(rest >> 13).map(() => 'm'.repeat(8_192)), 'm'.repeat(rest % 8_192)])
}

function join({ client }: BulkAdmin, count: number) {
  const protocols = names(count).map((name) => ({ name, metadata: new Uint8Array(0) }))
  return client.send(joinGroup, 4, {
    groupId: 'limit-join',
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 10_000,
    memberId: '',
    protocolType: NAME,
    protocols
  })
}

function subscribe({ client }: BulkAdmin, length: number) {
  return client.send(consumerGroupHeartbeat, 1, {
    groupId: 'limit-regex',
    memberId: `m${length}`,
    memberEpoch: 0,
    rebalanceTimeoutMs: 10_000,
    subscribedTopicRegex: `[${'q'.repeat(length - 2)}]`,
    topicPartitions: []
  })
}

/** The header and the other fields take 45 bytes. */
async function produceBytes({ client }: BulkAdmin, bytes: number) {
  const topicData = [{ name: NAME, partitionData: [{ index: 0, records: new Uint8Array(bytes - 45) }] }]
  return (await client.send(produce, 3, { acks: 1, timeoutMs: 10_000, topicData })).responses[0]!.partitionResponses
}

export const LIMIT_CASES: readonly LimitCase[] = [
  ...splitCases('topics to create', 50_000, (admin, all) => admin.create(all, { validateOnly }), 'NONE', [
    POLICY,
    POLICY
  ]),
  ...splitCases('topics to delete', 50_000, (admin, all) => admin.delete(all), UNKNOWN),
  ...splitCases('topics to grow', 50_000, (admin, all) => admin.grow(all, 2), UNKNOWN, [POLICY, POLICY]),
  ...splitCases('topics to alter', 50_000, (admin, all) => admin.alter(all, []), UNKNOWN),
  ...splitCases('partitions to reassign', 50_000, reassign, UNKNOWN),
  ...splitCases('ACLs to create', 10_000, (admin, all) => allowAndRevoke(admin, all.fill(NAME, 1_001)), 'NONE'),
  ...splitCases('ACL filters', 10_000, (admin, all) => admin.deleteAcls(all), 'NONE'),
  ...splitCases('quotas', 10_000, (admin, all) => admin.validateQuotas(all), 'NONE', ['NONE', POLICY]),
  ...splitCases('credentials', 10_000, (admin, all) => admin.deleteUsers(all), 'RESOURCE_NOT_FOUND'),
  limitCase('topics to describe', 5_000, describeTopics, [UNKNOWN, UNKNOWN]),
  limitCase(
    'partitions of a topic',
    10_000,
    (admin, numPartitions) => admin.create([NAME], { numPartitions, validateOnly }),
    ['NONE', 'INVALID_PARTITIONS'],
    [POLICY, POLICY]
  ),
  limitCase(
    'characters of a topic name',
    249,
    (admin, count) => admin.create(['t'.repeat(count)], { validateOnly }),
    ['NONE', 'INVALID_TOPIC_EXCEPTION'],
    ['NONE', 'INVALID_TOPIC_EXCEPTION']
  ),
  limitCase('characters of a name in an ACL', 1_024, (admin, count) => allowAndRevoke(admin, ['t'.repeat(count)]), [
    'NONE',
    INVALID
  ]),
  limitCase('settings of a resource', 5_000, (admin, count) => admin.alter([NAME], resets(count)), [UNKNOWN, INVALID]),
  limitCase('topics with 39 settings', 25_000, (admin, count) => admin.alter(names(count), resets(39)), [
    UNKNOWN,
    'closed'
  ]),
  limitCase('elections', 100_000, elect, [UNKNOWN, INVALID]),
  limitCase(
    'resource types',
    5_000,
    ({ client }, count) => client.send(listConfigResources, 1, { resourceTypes: indexes(count).fill(4) }),
    ['NONE', INVALID]
  ),
  limitCase('protocols', 32, join, ['MEMBER_ID_REQUIRED', 'INCONSISTENT_GROUP_PROTOCOL']),
  limitCase('members to assign', 10_000, (admin, count) => sync(admin, names(count)), ['UNKNOWN_MEMBER_ID', INVALID]),
  limitCase(
    'members to remove',
    10_000,
    ({ client }, count) =>
      client.send(leaveGroup, 4, { groupId: 'g', members: names(count).map((memberId) => ({ memberId })) }),
    ['NONE', INVALID]
  ),
  limitCase('characters of a regular expression', 1_000, subscribe, ['NONE', 'INVALID_REGULAR_EXPRESSION']),
  limitCase(
    'coordinator keys',
    5_000,
    async ({ client }, count) =>
      (await client.send(findCoordinator, 4, { coordinatorKeys: names(count) })).coordinators,
    ['NONE', 'NONE']
  ),
  limitCase(
    'list elements',
    200_000,
    ({ client }, count) =>
      client.send(listPartitionReassignments, 0, { topics: [{ name: NAME, partitionIndexes: indexes(count - 1) }] }),
    ['NONE', 'closed']
  ),
  limitCase('bytes of text', 16 * MIB, syncText, ['UNKNOWN_MEMBER_ID', 'closed']),
  // The other fields take 21 bytes.
  limitCase('bytes of a request without records', 32 * MIB, (admin, bytes) => sync(admin, ['m'], bytes - 21), [
    'UNKNOWN_MEMBER_ID',
    'closed'
  ]),
  // The records are only padding. Kafka reports that before the missing topic.
  limitCase('bytes of a Produce request', 100 * MIB, produceBytes, [UNKNOWN, 'closed'], ['CORRUPT_MESSAGE', 'closed'])
]
