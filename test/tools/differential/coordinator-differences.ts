// The intended differences from Kafka in the group and transaction coordinators. They are included in the list in
// intended-differences.ts.

import {
  classicStates,
  dropsTopicWhileRevoking,
  followsDuplicate,
  followsFencedInit,
  followsLeave,
  followsOversizedCommit,
  followsRejectedEpoch,
  followsStaleJoin,
  isAfterDowngrade,
  isEpochOfDeletedGroup,
  isEpochOfPredecessor,
  isEpochReusedByKafka,
  hasAbortedEpoch,
  hasOldEpochAndWrongId,
  isPreviousEpoch,
  isJoinedAfterOversizedCommit,
  isStaticRejoin,
  isSuccessorOfLeader,
  isSuperseded,
  isUnacknowledgedAssignment,
  isUpgradeAfterInterruption,
  listsGrantedTopics,
  sortedAssignment
} from './coordinator-history.ts'
import { errorAt, hasErrors } from './difference-patterns.ts'
import { FIRST_EPOCH_SYMBOL } from './fields.ts'
import type { IntendedDifference } from './difference-entry.ts'

const HEARTBEAT = 'ConsumerGroupHeartbeat'
const ASSIGNMENT = /(^|\.)(memberA|a)ssignment(\.|$)/
const ABORTABLE_FROM: Readonly<Record<string, number>> = { Produce: 11, TxnOffsetCommit: 4 }

export const COORDINATOR_DIFFERENCES: readonly IntendedDifference[] = [
  {
    here:
      'Committing a transaction that has timed out or was already aborted returns `PRODUCER_FENCED` in every ' +
      'version of EndTxn',
    kafka: 'Returns `INVALID_TXN_STATE` from version 5 on',
    why: 'Kafka Streams recovers only from `PRODUCER_FENCED`',
    cost:
      'The error does not distinguish a timeout from fencing by a newer instance. Java and franz-go treat both ' +
      'codes as fatal for the producer',
    allows: (one) =>
      one.api === 'EndTxn' &&
      one.version >= 5 &&
      one.request['committed'] === true &&
      hasErrors(one, 'INVALID_TXN_STATE', 'PRODUCER_FENCED') &&
      hasAbortedEpoch(one)
  },
  {
    here:
      'A static member of a consumer protocol (KIP-848) group can rejoin immediately, either with its own member id ' +
      "or, once the previous member's connection is closed, with a new one",
    kafka: 'The join fails with `UNRELEASED_INSTANCE_ID` until the previous session expires',
    why: 'That error is fatal for Java and librdkafka',
    cost:
      'If two live processes share an instance id and the older process is disconnected, the older process is ' +
      'fenced instead of the newer one, and both consume until its next heartbeat. A coordinator that has not yet ' +
      'received a request from the previous member behaves like Kafka',
    allows: (one) => one.api === HEARTBEAT && hasErrors(one, 'UNRELEASED_INSTANCE_ID', 'NONE') && isStaticRejoin(one),
    changesState: true
  },
  {
    here:
      'In the consumer protocol, an assignment is resent until the member acknowledges it, and is not revoked ' +
      'before then',
    kafka: 'The assignment is sent once',
    why:
      'librdkafka does not request the assignment again after a heartbeat times out, so its partitions would not be ' +
      'consumed',
    cost: 'Responses are larger during a rebalance, and a revocation can be delayed by one heartbeat',
    allows: (one) =>
      one.api === HEARTBEAT && one.path === 'assignment' && one.kafka === null && isUnacknowledgedAssignment(one)
  },
  {
    rank: 'unspecified',
    here:
      "In the consumer protocol, a heartbeat with the member's previous epoch is accepted until the epoch changes " +
      'again',
    kafka:
      "The previous epoch is accepted only until the member's next reconciliation step, and then gets " +
      '`FENCED_MEMBER_EPOCH`',
    why: 'A member that has missed several responses keeps its partitions',
    cost: 'None: as in Kafka, the heartbeat must report only partitions that are assigned to the member',
    allows: (one) => one.api === HEARTBEAT && hasErrors(one, 'FENCED_MEMBER_EPOCH', 'NONE') && isPreviousEpoch(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here:
      'A consumer protocol group computes a new assignment as soon as a member leaves or a topic changes. Group ' +
      'epochs start at 1',
    kafka: 'The assignment is computed at the next heartbeat of any member. Group epochs start at 2',
    why: 'gRPC members are notified of changes without sending a heartbeat',
    cost: 'Tools rarely show the `Assigning` state, and classic members of such a group rejoin sooner',
    // Epochs may differ too, because Weir and Kafka do not always agree on whether to reuse an old epoch number. The
    // old number dates from when the group was a classic group, or from before the group was deleted.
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
    rank: 'unspecified',
    here:
      'After a member has been removed from a consumer protocol group, a classic member gets `REBALANCE_IN_PROGRESS` ' +
      'for its next Heartbeat, and for its next SyncGroup unless it is revoking partitions',
    kafka: 'These requests may succeed until the next JoinGroup or ConsumerGroupHeartbeat computes the assignment',
    why: 'The assignment is computed as soon as the member leaves',
    cost: 'None: the member rejoins, as in any rebalance',
    allows: (one) =>
      /^(SyncGroup|Heartbeat)$/.test(one.api) && hasErrors(one, 'NONE', 'REBALANCE_IN_PROGRESS') && followsLeave(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here:
      'An assignment that the broker computes for a classic member may list its topics in a different order than in ' +
      'Kafka',
    kafka: 'Topics are ordered by the hash of the topic id',
    why: 'The order is not significant',
    cost: 'None',
    allows: ({ path, kafka, weir }) =>
      /^assignment$|\.memberAssignment$/.test(path) &&
      sortedAssignment(kafka) !== undefined &&
      sortedAssignment(kafka) === sortedAssignment(weir)
  },
  {
    rank: 'unspecified',
    here: 'A classic group that needs a new leader selects its first member',
    kafka: 'Selects an arbitrary member, depending on the hashes of the random member ids',
    why: 'The choice is not significant',
    cost: 'None: clients read the leader from each JoinGroup response',
    allows: (one) => one.api === 'JoinGroup' && one.path === 'leader' && isSuccessorOfLeader(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here: 'A JoinGroup request with an unknown member id leaves an empty consumer protocol group unchanged',
    kafka:
      'The coordinator drops the group from memory, which resets its epoch, although its records remain in the log',
    why: 'A rejected request must not make a group and its offsets disappear',
    cost: 'None: both brokers return `UNKNOWN_MEMBER_ID`, and the client rejoins without a member id',
    allows: (one) =>
      followsStaleJoin(one) &&
      (hasErrors(one, 'GROUP_ID_NOT_FOUND', 'NONE', 'UNKNOWN_MEMBER_ID') ||
        (one.api.endsWith('OffsetCommit') && hasErrors(one, 'ILLEGAL_GENERATION', 'UNKNOWN_MEMBER_ID')) ||
        (one.api === 'OffsetFetch' && hasErrors(one, 'NONE', 'UNKNOWN_MEMBER_ID')) ||
        (one.path.endsWith('committedOffset') && one.kafka === -1) ||
        isEpochReusedByKafka(one) ||
        (/^(ListGroups|OffsetFetch)$/.test(one.api) && one.kafka === undefined)),
    changesState: true
  },
  {
    rank: 'unspecified',
    here:
      'A static member that has replaced another member of a consumer protocol group cannot commit offsets with an ' +
      'epoch from before it joined',
    kafka: 'The commit is accepted for the partitions that the member inherited',
    why: 'The partitions are treated as newly assigned when the member joins',
    cost: 'None: a restarted client knows only the epochs that it has received since the restart',
    allows: (one) =>
      one.api.endsWith('OffsetCommit') &&
      hasErrors(one, 'NONE', 'ILLEGAL_GENERATION', 'STALE_MEMBER_EPOCH') &&
      isEpochOfPredecessor(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here: 'An offset commit in which every offset fails with `OFFSET_METADATA_TOO_LARGE` does not create the group',
    kafka: 'The coordinator keeps an empty group in memory',
    why: 'Nothing was stored',
    cost: 'Tools do not list the group, and a later commit with a generation gets the error for an unknown group',
    allows: (one) =>
      followsOversizedCommit(one) &&
      (hasErrors(one, 'UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'GROUP_ID_NOT_FOUND') ||
        hasErrors(one, 'NONE', 'GROUP_ID_NOT_FOUND') ||
        (one.kafka === 'Empty' && one.weir === 'Dead') ||
        (one.api === 'ListGroups' && one.weir === undefined)),
    changesState: true
  },
  {
    rank: 'unspecified',
    here: 'A group that is joined after its only commit failed with `OFFSET_METADATA_TOO_LARGE` can be described at once',
    kafka: 'The group is described as unknown until its first assignment has been stored',
    why: 'The commit did not create the group, so the first join does',
    cost: 'None: tools see the group earlier',
    allows: (one) =>
      one.api === 'DescribeGroups' &&
      one.kafkaParents.some(({ groupState }) => groupState === 'Dead') &&
      one.weirParents.some(({ groupState }) => groupState !== undefined && groupState !== 'Dead') &&
      errorAt(one.weirParents) === 'NONE' &&
      isJoinedAfterOversizedCommit(one),
    changesState: true
  },
  {
    here:
      'OffsetFetch with `RequireStable` returns an offset that was committed after the pending offset of an open ' +
      'transaction',
    kafka: 'Returns `UNSTABLE_OFFSET_COMMIT` until the transaction completes',
    why: 'The later commit takes precedence whether the transaction commits or aborts',
    cost: 'None: the client immediately gets the result that its retries would get',
    allows: (one) => one.api === 'OffsetFetch' && hasErrors(one, 'UNSTABLE_OFFSET_COMMIT', 'NONE') && isSuperseded(one)
  },
  {
    here: 'ConsumerGroupDescribe and ShareGroupDescribe omit subscribed topics that the caller is not authorized to describe',
    kafka: 'Only the assigned topics are checked for authorization',
    why: 'A subscription also reveals the topic name',
    cost: 'Such a caller sees an incomplete subscription',
    allows: (one) => one.path.endsWith('subscribedTopicNames') && one.user !== 'admin' && listsGrantedTopics(one)
  },
  {
    rank: 'unspecified',
    here:
      "If a consumer protocol member unsubscribes from a topic during a revocation, the topic's partitions are " +
      'revoked after that revocation completes',
    kafka: 'The partitions are revoked immediately',
    why: 'A member has at most one revocation in progress',
    cost: 'The partitions reach their next owner one heartbeat later',
    allows: (one) =>
      one.api === HEARTBEAT &&
      one.path.startsWith('assignment') &&
      hasErrors(one, 'NONE', 'NONE') &&
      dropsTopicWhileRevoking(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here: 'While a classic group rebalances, OffsetDelete protects the topics that its members currently subscribe to',
    kafka: 'Protects the topics of the last completed generation',
    why: 'A joining member is about to read the offsets',
    cost: 'During a rebalance, `GROUP_SUBSCRIBED_TO_TOPIC` reflects subscription changes sooner',
    allows: (one) =>
      one.api === 'OffsetDelete' &&
      classicStates(one).at(-1) === 'PreparingRebalance' &&
      (hasErrors(one, 'GROUP_SUBSCRIBED_TO_TOPIC', 'NONE') || hasErrors(one, 'NONE', 'GROUP_SUBSCRIBED_TO_TOPIC')),
    changesState: true
  },
  {
    here:
      'An InitProducerId request that fails with `PRODUCER_FENCED` (`INVALID_PRODUCER_EPOCH` in version 3) does not ' +
      "affect the current producer's open transaction",
    kafka: 'Aborts that transaction first, and also fences the current producer',
    why: 'A replaced instance must not be able to stop its successor',
    cost: 'None: the sender gets the same error',
    allows: (one) =>
      one.path === 'transactionStates.transactionState' && one.weir === 'Ongoing' && followsFencedInit(one),
    changesState: true
  },
  {
    here:
      'After a possible loss of records in `__transaction_state`, a transactional producer gets a new producer id ' +
      'instead of its next epoch',
    kafka: 'Continues after the last epoch that it still knows',
    why: 'If an epoch were assigned twice, partitions would acknowledge new batches as duplicates without storing them',
    cost: 'A transaction that appears only in the lost records hangs until it is aborted'
  },
  {
    here:
      'After a loss of records or during a log conflict in `__transaction_state`, a producer that was initialized ' +
      'earlier cannot commit',
    kafka: 'Commits the transaction in the partitions that it still knows',
    why: 'A commit would succeed although only a part of its records become visible',
    cost: 'Each such producer has to initialize again, and its transaction is aborted even if it was complete'
  },
  {
    rank: 'unspecified',
    here:
      'When a group is downgraded to the classic protocol, its members keep the partitions that they own until they ' +
      'rejoin',
    kafka: 'The members get their target assignments',
    why: 'Members may not have reached their target assignments yet',
    cost:
      'DescribeGroups shows different partitions during that rebalance, and a consumer protocol member that joins ' +
      'at that time waits for different partitions',
    allows: (one) => ASSIGNMENT.test(one.path) && isAfterDowngrade(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here:
      'When a classic group is upgraded to the consumer protocol after an interrupted rebalance, its members keep ' +
      'their last assignments',
    kafka: 'Their partitions are treated as unassigned',
    why: 'Members that use cooperative rebalancing are still consuming those partitions',
    cost: 'The new member waits until the classic members have rejoined',
    allows: (one) => ASSIGNMENT.test(one.path) && isUpgradeAfterInterruption(one),
    changesState: true
  },
  {
    rank: 'unspecified',
    here:
      'A transactional write to a partition that was not added to the transaction always gets ' +
      '`TRANSACTION_ABORTABLE` in Produce v11 and TxnOffsetCommit v4, and `INVALID_TXN_STATE` in earlier versions',
    kafka: 'Usually the same, but requests that are verified together all get the error code of the first request',
    why: 'The error must not depend on other clients',
    cost: 'None',
    allows: (one) =>
      one.version === ABORTABLE_FROM[one.api]
        ? hasErrors(one, 'INVALID_TXN_STATE', 'TRANSACTION_ABORTABLE')
        : one.version < (ABORTABLE_FROM[one.api] ?? 0) && hasErrors(one, 'TRANSACTION_ABORTABLE', 'INVALID_TXN_STATE')
  },
  {
    rank: 'unspecified',
    here:
      'A TxnOffsetCommit request with both an old producer epoch and the wrong transactional id gets ' +
      '`INVALID_PRODUCER_ID_MAPPING`',
    kafka: 'Returns `INVALID_PRODUCER_EPOCH` if the offsets partition has seen the newer epoch',
    why: 'The transaction coordinator checks the producer before the offsets partition does',
    cost: 'None: both errors are fatal for the producer in Java, librdkafka and kafka-python',
    allows: (one) =>
      one.api === 'TxnOffsetCommit' &&
      hasErrors(one, 'INVALID_PRODUCER_EPOCH', 'INVALID_PRODUCER_ID_MAPPING') &&
      hasOldEpochAndWrongId(one)
  },
  {
    rank: 'unspecified',
    here:
      'A transactional batch that is not stored, because its epoch was never issued or because it duplicates a ' +
      'batch of an earlier transaction, has no effect on later batches',
    kafka:
      "The partition remembers the batch's sequence number, and rejects higher sequence numbers of the current " +
      'epoch with `OUT_OF_ORDER_SEQUENCE_NUMBER`',
    why: 'Such a batch must not stop the producer',
    cost: 'None: the accepted batch has the next expected sequence number',
    allows: (one) =>
      one.api === 'Produce' &&
      typeof one.request['transactionalId'] === 'string' &&
      hasErrors(one, 'OUT_OF_ORDER_SEQUENCE_NUMBER', 'NONE') &&
      (followsRejectedEpoch(one) || followsDuplicate(one)),
    changesState: true
  }
]
