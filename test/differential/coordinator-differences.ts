// The intended differences of the group and transaction coordinators that conversations can show. They are part of the
// list in intended-differences.ts.

import {
  classicStates,
  dropsTopicWhileRevoking,
  followsDuplicate,
  followsFencedInit,
  followsOversizedCommit,
  followsRejectedEpoch,
  followsStaleJoin,
  isAfterDowngrade,
  isEpochOfDeletedGroup,
  isEpochOfPredecessor,
  isOfAbortedTransaction,
  isPreviousEpoch,
  isStaticRejoin,
  isSuccessorOfLeader,
  isSuperseded,
  isUnacknowledgedAssignment,
  isUpgradeAfterInterruption,
  listsGrantedTopics,
  sortedAssignment
} from './coordinator-history.ts'
import { errorAt, hasErrors } from './difference-patterns.ts'
import { FIRST_EPOCH_SYMBOL, NOW } from './fields.ts'
import { RECORD_TIME } from './generators/setup.ts'
import type { IntendedDifference } from './difference-entry.ts'

const HEARTBEAT = 'ConsumerGroupHeartbeat'
const ASSIGNMENT = /(^|\.)(memberA|a)ssignment(\.|$)/
const ABORTABLE_FROM: Readonly<Record<string, number>> = { Produce: 11, TxnOffsetCommit: 4 }
const COORDINATOR_ERRORS: ReadonlySet<string | undefined> = new Set([
  'INVALID_TXN_STATE',
  'TRANSACTION_ABORTABLE',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_PRODUCER_ID_MAPPING'
])

export const COORDINATOR_DIFFERENCES: readonly IntendedDifference[] = [
  {
    here:
      'A producer that commits a transaction which has timed out, or which it has aborted, gets ' +
      '`PRODUCER_FENCED` in version 5 of EndTxn too',
    kafka: '`INVALID_TXN_STATE` from version 5 on',
    why: 'Kafka Streams recovers only from `PRODUCER_FENCED`',
    cost:
      'the error does not tell a timeout from a newer instance. Java and franz-go treat both codes as fatal for ' +
      'the producer',
    allows: (one) =>
      one.api === 'EndTxn' &&
      one.version >= 5 &&
      one.request['committed'] === true &&
      hasErrors(one, 'INVALID_TXN_STATE', 'PRODUCER_FENCED') &&
      isOfAbortedTransaction(one)
  },
  {
    here:
      'A static member of the new group protocol can join again at once: under its own member id, or under a new ' +
      "one when the old member's connection is closed",
    kafka: 'it fails with `UNRELEASED_INSTANCE_ID` until the old session has expired',
    why: 'that error is fatal for Java and librdkafka',
    cost:
      'if two live processes share an instance id and the older one has no connection, that one is fenced instead ' +
      'of the newer; both read until its next heartbeat. A coordinator that has not yet heard from the old member ' +
      'behaves as Kafka does',
    allows: (one) => one.api === HEARTBEAT && hasErrors(one, 'UNRELEASED_INSTANCE_ID', 'NONE') && isStaticRejoin(one),
    changesState: true
  },
  {
    here:
      'An assignment of the new group protocol is repeated until the member has acknowledged it, and is not ' +
      'revoked before that',
    kafka: 'it is sent once',
    why: 'librdkafka does not ask again after a heartbeat timed out, and its partitions would stay unread',
    cost: 'larger responses during a rebalance; a revocation can wait for one more heartbeat',
    allows: (one) =>
      one.api === HEARTBEAT && one.path === 'assignment' && one.kafka === null && isUnacknowledgedAssignment(one)
  },
  {
    here: "A heartbeat of the new group protocol may have the member's previous epoch until the epoch changes again",
    kafka: "only until the member's next step of reconciliation, then `FENCED_MEMBER_EPOCH`",
    why: 'a member that has lost several responses keeps its partitions',
    cost: 'none: as in Kafka, the heartbeat must report only partitions that the member is assigned',
    allows: (one) => one.api === HEARTBEAT && hasErrors(one, 'FENCED_MEMBER_EPOCH', 'NONE') && isPreviousEpoch(one),
    changesState: true
  },
  {
    here:
      'A group of the new protocol gets its next assignment as soon as a member leaves or a topic changes, and its ' +
      'epochs start at 1',
    kafka: 'at the next heartbeat of a member; they start at 2',
    why: 'gRPC members are told of a change without a heartbeat',
    cost: 'tools seldom show the state `Assigning`, and classic members of such a group rejoin sooner',
    // An epoch may equal one of a former classic or deleted group on one broker and not on the other.
    allows: (one) =>
      one.path === 'groups.groupState'
        ? one.kafka === 'Assigning' && (one.weir === 'Reconciling' || one.weir === 'Stable')
        : hasErrors(one, 'NONE', 'NONE') &&
          Number(one.weir) > FIRST_EPOCH_SYMBOL &&
          (isEpochOfDeletedGroup(one) ||
            (one.path === 'memberEpoch' && one.request['memberEpoch'] === 0 && classicStates(one).at(-1) === 'Empty')),
    changesState: true
  },
  {
    here: 'An assignment that the broker computes for a classic member may list its topics in another order',
    kafka: 'in the order of the hashes of their ids',
    why: 'the order has no meaning',
    cost: 'none',
    allows: ({ path, kafka, weir }) =>
      /^assignment$|\.memberAssignment$/.test(path) &&
      sortedAssignment(kafka) !== undefined &&
      sortedAssignment(kafka) === sortedAssignment(weir)
  },
  {
    here: 'A classic group that needs a new leader takes its first member',
    kafka: 'any member, by the hashes of their random ids',
    why: 'the choice has no meaning',
    cost: 'none: clients read the leader from each JoinGroup response',
    allows: (one) => one.api === 'JoinGroup' && one.path === 'leader' && isSuccessorOfLeader(one),
    changesState: true
  },
  {
    here: 'A JoinGroup with an unknown member id leaves an empty group of the new protocol as it is',
    kafka: 'the coordinator forgets the group, though its records stay in the log',
    why: 'a rejected request must not hide a group and its offsets',
    cost: 'none: the sender gets `UNKNOWN_MEMBER_ID` from both, and joins again without an id',
    allows: (one) =>
      followsStaleJoin(one) &&
      (hasErrors(one, 'GROUP_ID_NOT_FOUND', 'NONE', 'UNKNOWN_MEMBER_ID') ||
        (one.api.endsWith('OffsetCommit') && hasErrors(one, 'ILLEGAL_GENERATION', 'UNKNOWN_MEMBER_ID')) ||
        (one.api === 'OffsetFetch' && hasErrors(one, 'NONE', 'UNKNOWN_MEMBER_ID')) ||
        (one.path.endsWith('committedOffset') && one.kafka === -1) ||
        (/^(ListGroups|OffsetFetch)$/.test(one.api) && one.kafka === undefined)),
    changesState: true
  },
  {
    here:
      'A static member that has replaced another in a group of the new protocol cannot commit with an epoch from ' +
      'before it joined',
    kafka: 'it can, for the partitions that it has inherited',
    why: 'its partitions count as assigned when it joins',
    cost: 'none: a restarted client knows only the epochs that it was given',
    allows: (one) =>
      one.api.endsWith('OffsetCommit') &&
      hasErrors(one, 'NONE', 'ILLEGAL_GENERATION', 'STALE_MEMBER_EPOCH') &&
      isEpochOfPredecessor(one),
    changesState: true
  },
  {
    here: 'A commit whose offsets all get `OFFSET_METADATA_TOO_LARGE` creates no group',
    kafka: 'the coordinator keeps an empty group in memory',
    why: 'nothing was stored',
    cost: 'tools do not list that group, and a commit with a generation gets the error for an unknown group',
    allows: (one) =>
      followsOversizedCommit(one) &&
      (hasErrors(one, 'UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'GROUP_ID_NOT_FOUND') ||
        hasErrors(one, 'NONE', 'GROUP_ID_NOT_FOUND') ||
        (one.kafka === 'Empty' && one.weir === 'Dead') ||
        (one.api === 'ListGroups' && one.weir === undefined)),
    changesState: true
  },
  {
    here: 'OffsetFetch with `RequireStable` returns an offset that was committed after the one of an open transaction',
    kafka: '`UNSTABLE_OFFSET_COMMIT` until that transaction ends',
    why: 'the later commit counts whether the transaction commits or aborts',
    cost: 'none: the client gets at once what its retries would get',
    allows: (one) => one.api === 'OffsetFetch' && hasErrors(one, 'UNSTABLE_OFFSET_COMMIT', 'NONE') && isSuperseded(one)
  },
  {
    here: 'ConsumerGroupDescribe leaves out subscribed topics that the caller may not describe',
    kafka: 'it checks only the assigned topics',
    why: 'a subscription reveals the name too',
    cost: 'such a caller sees a shorter subscription',
    allows: (one) => one.path.endsWith('subscribedTopicNames') && one.user !== 'admin' && listsGrantedTopics(one)
  },
  {
    here:
      'A member of the new protocol that drops a topic from its subscription during a revocation loses the ' +
      "topic's partitions after that revocation",
    kafka: 'at once',
    why: 'a member has one revocation at a time',
    cost: 'those partitions reach their next owner one heartbeat later',
    allows: (one) =>
      one.api === HEARTBEAT &&
      one.path.startsWith('assignment') &&
      hasErrors(one, 'NONE', 'NONE') &&
      dropsTopicWhileRevoking(one),
    changesState: true
  },
  {
    here: 'While a classic group rebalances, OffsetDelete protects the topics that its members subscribe to now',
    kafka: 'those of the last completed generation',
    why: 'a member that is joining is about to read the offsets',
    cost: 'during a rebalance `GROUP_SUBSCRIBED_TO_TOPIC` begins and ends sooner',
    allows: (one) =>
      one.api === 'OffsetDelete' &&
      classicStates(one).at(-1) === 'PreparingRebalance' &&
      (hasErrors(one, 'GROUP_SUBSCRIBED_TO_TOPIC', 'NONE') || hasErrors(one, 'NONE', 'GROUP_SUBSCRIBED_TO_TOPIC')),
    changesState: true
  },
  {
    here: 'An InitProducerId that gets `PRODUCER_FENCED` leaves the open transaction of the current producer alone',
    kafka: 'it aborts that transaction first, and fences the current producer too',
    why: 'a replaced instance must not stop its successor',
    cost: 'none: the sender gets the same error',
    allows: (one) =>
      one.path === 'transactionStates.transactionState' && one.weir === 'Ongoing' && followsFencedInit(one),
    changesState: true
  },
  {
    here: 'A group that returns to the classic protocol keeps the partitions that its members hold, until they rejoin',
    kafka: 'it takes their target assignments',
    why: 'members may not have reached their targets',
    cost:
      'DescribeGroups shows other partitions during that rebalance, and a member of the new protocol that joins ' +
      'during it waits for other partitions',
    allows: (one) => ASSIGNMENT.test(one.path) && isAfterDowngrade(one),
    changesState: true
  },
  {
    here:
      'A classic group that changes to the new protocol after an interrupted rebalance keeps the last assignments ' +
      'of its members',
    kafka: 'it treats their partitions as free',
    why: 'cooperative members still read them',
    cost: 'the new member waits until they have rejoined',
    allows: (one) => ASSIGNMENT.test(one.path) && isUpgradeAfterInterruption(one),
    changesState: true
  },
  {
    here:
      'A write outside its transaction always gets `TRANSACTION_ABORTABLE` in Produce v11 and TxnOffsetCommit v4, ' +
      'and `INVALID_TXN_STATE` in earlier versions',
    kafka: 'usually, but requests that it verifies together all get the code of the first',
    why: 'the error must not depend on other clients',
    cost: 'none',
    allows: (one) =>
      one.version === ABORTABLE_FROM[one.api]
        ? hasErrors(one, 'INVALID_TXN_STATE', 'TRANSACTION_ABORTABLE')
        : one.version < (ABORTABLE_FROM[one.api] ?? 0) && hasErrors(one, 'TRANSACTION_ABORTABLE', 'INVALID_TXN_STATE')
  },
  {
    here:
      'A transactional batch that is not stored has no effect on later batches, if it has an epoch that was never ' +
      'issued or repeats a batch of an earlier transaction',
    kafka:
      'the partition remembers its sequence number, and rejects higher ones of the current epoch with ' +
      '`OUT_OF_ORDER_SEQUENCE_NUMBER`',
    why: 'such a batch must not stop the producer',
    cost: 'none: the batch that is accepted has the next sequence number',
    allows: (one) =>
      one.api === 'Produce' &&
      typeof one.request['transactionalId'] === 'string' &&
      hasErrors(one, 'OUT_OF_ORDER_SEQUENCE_NUMBER', 'NONE') &&
      (followsRejectedEpoch(one) || followsDuplicate(one)),
    changesState: true
  },
  {
    here: 'A transactional batch that the coordinator rejects gets the log start offset in its response',
    kafka: '-1',
    why: 'the leader reports it with every error of a partition that it leads',
    cost:
      'none: Java reads it only after `UNKNOWN_PRODUCER_ID`, and franz-go only outside transactions; librdkafka, ' +
      'kafkajs and Sarama ignore it',
    allows: ({ api, path, kafka, weir, kafkaParents, request }) =>
      api === 'Produce' &&
      path.endsWith('logStartOffset') &&
      kafka === -1 &&
      weir === 0 &&
      typeof request['transactionalId'] === 'string' &&
      COORDINATOR_ERRORS.has(errorAt(kafkaParents))
  },
  {
    here: "DescribeProducers reports the timestamp of a producer's last batch, also after its transaction has ended",
    kafka: 'that of the transaction marker',
    why: 'the leader keeps only the timestamps of batches',
    cost:
      '`kafka-transactions describe-producers` shows an earlier time; `find-hanging` reads it only for open ' +
      'transactions',
    allows: ({ api, path, kafka, weir, kafkaParents: [producer] }) =>
      api === 'DescribeProducers' &&
      path.endsWith('lastTimestamp') &&
      kafka === NOW &&
      producer!['currentTxnStartOffset'] === -1 &&
      producer!['coordinatorEpoch'] !== -1 &&
      weir === RECORD_TIME
  },
  {
    here: 'A LeaveGroup that names more than 500 members is served like several requests of 500',
    kafka: 'all members leave together',
    why: 'other requests get a turn in between',
    cost:
      'a member of a consumer-protocol group that is repeated in a later part gets `UNKNOWN_MEMBER_ID` there, ' +
      'although it has left; Java keeps the members in a set. The group may rebalance more than once'
  }
]
