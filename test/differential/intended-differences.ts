// Every intended difference from Kafka's broker. This list is the allow-list of `make differential`, and `make docs`
// writes it into docs/kafka.md. Add an entry only after reading in the clients' sources that it is harmless.

import { MAX_TIMESTAMP } from '../../broker/replica/list-offsets.ts'
import { APIS } from '../kafka/apis.ts'
import type { Difference } from './compare.ts'
import { COORDINATOR_DIFFERENCES } from './coordinator-differences.ts'
import { repeatsAbortedBatch } from './coordinator-history.ts'
import {
  callsOf,
  errorAt,
  hasErrors,
  isOfRepeated,
  lastApiOf,
  nameOf,
  sentFor,
  structsIn
} from './difference-patterns.ts'
import { NOW } from './fields.ts'
import { isStruct, toJson, type Struct } from './script.ts'
import { NOBODY } from './users.ts'
import type { IntendedDifference } from './difference-entry.ts'

const ANSWERED_ONCE = new Set([
  'DescribeGroups',
  'ConsumerGroupDescribe',
  'DescribeTransactions',
  'DescribeProducers',
  'ElectLeaders',
  'OffsetFetch',
  'ListOffsets'
])

const folded = (name: unknown) => String(name).replaceAll('.', '_')

const [DYNAMIC_DEFAULT, STATIC] = [3, 4]

/** Whether Weir lists Kafka's synonyms of `min.insync.replicas`, except the dynamic default and its origin. */
function lacksDynamicDefault({ kafkaParents, weirParents }: Difference): boolean {
  const [kafka, weir] = [kafkaParents, weirParents].map((parents) => parents.find((one) => 'synonyms' in one))
  return (
    nameOf(kafka) === 'min.insync.replicas' &&
    toJson(structsIn(kafka!['synonyms']).filter(({ source }) => source !== DYNAMIC_DEFAULT && source !== STATIC)) ===
      toJson(weir!['synonyms'])
  )
}

/** Whether Kafka finds the largest timestamp in a deleted record, and Weir none, or at most that in a remaining one. */
function findsDeletedRecord({ request, history, kafkaParents: [kafka, topic], weirParents: [weir] }: Difference) {
  const entriesIn = (message: unknown) =>
    structsIn(structsIn(message).filter((one) => nameOf(one) === nameOf(topic))).filter(
      ({ partitionIndex }) => partitionIndex === kafka!['partitionIndex']
    )
  const start = Math.max(
    ...callsOf(history, 'DeleteRecords')
      .flatMap(({ response }) => entriesIn(response))
      .map(({ lowWatermark }) => Number(lowWatermark))
  )
  return (
    entriesIn(request).some(({ timestamp }) => timestamp === MAX_TIMESTAMP) &&
    Number(kafka!['offset']) >= 0 &&
    Number(kafka!['offset']) < start &&
    (weir!['offset'] === -1 ||
      (Number(weir!['offset']) >= start &&
        weir!['leaderEpoch'] === kafka!['leaderEpoch'] &&
        Number(weir!['timestamp']) <= Number(kafka!['timestamp'])))
  )
}

/** Whether Weir fences a partition that a fetch session has kept since before its topic was re-created. */
function hasEpochOfDeletedTopic({ api, request, history, weir, weirParents }: Difference): boolean {
  const isFenced = (one: Struct) => errorAt([one]) === 'FENCED_LEADER_EPOCH'
  if (api !== 'Fetch' || Number(request['sessionEpoch']) <= 0) return false
  const structs = [...structsIn(weir), ...weirParents.slice(0, -1)]
  const [topic, partition] = [structs.find((one) => 'topic' in one)?.['topic'], structs.find(isFenced)]
  const deleted = history.findLastIndex((one) =>
    callsOf([one], 'DeleteTopics').some(({ response }) =>
      structsIn(response).some(({ name, errorCode }) => name === topic && errorCode === 0)
    )
  )
  const sentSince = [
    request,
    ...callsOf(history.slice(deleted), api)
      .filter(({ response }) => response['errorCode'] === 0)
      .map((call) => call.request)
  ].flatMap(({ topics }) => structsIn(topics))
  return (
    partition !== undefined &&
    deleted >= 0 &&
    !structsIn(sentSince.filter((one) => one['topic'] === topic)).some(
      (one) => one['partition'] === partition['partitionIndex']
    )
  )
}

export const INTENDED_DIFFERENCES: readonly IntendedDifference[] = [
  {
    here: 'A record acknowledged with `acks=all` is on the disk of every in-sync replica',
    kafka: 'in their page caches',
    why: "a power cut of all machines loses none of them; `flush.mode=replicated` on a topic gives Kafka's behavior",
    cost: 'a flush before each such acknowledgement, and before consumers see any record: more latency on slow disks',
    allows: ({ path, kafka, weir }) => path.endsWith('configs') && kafka === undefined && nameOf(weir) === 'flush.mode'
  },
  {
    here:
      'A topic whose name is among the last 10,000 deleted starts at a high leader epoch; so does every new topic ' +
      'after a [recovery of the quorum](recovery.md#recovering-the-quorum), until 10,000 more are deleted. Other ' +
      'topics start at 0, as may one whose name an earlier release deleted',
    kafka: 'always at 0',
    why: "clients that remember an epoch for the name would ignore the new topic's leaders",
    cost:
      'on such a topic, and on one created by an earlier release, a franz-go program that commits `EpochOffset` ' +
      'with `Epoch` left at 0 gets `ErrDataLoss` and rereads from the start. On any topic, also on Kafka, such a ' +
      "program rereads everything written since the first leader change. Commit the record's epoch, or -1",
    allows: hasEpochOfDeletedTopic,
    changesState: true
  },
  {
    here:
      'Without `ssl.principal.mapping.rules` the user of a certificate is its most specific common name, and a ' +
      'certificate without one is not accepted',
    kafka: 'the whole distinguished name',
    why: 'users of `weir secure` have plain names',
    cost:
      "ACLs copied from Kafka need `ssl.principal.mapping.rules: DEFAULT`. Patterns are JavaScript's: syntax " +
      'that only Java has stops the start'
  },
  {
    here:
      'A connection is closed during SASL when its token or password [cannot be checked ' +
      'now](security.md#temporary-authentication-failures)',
    kafka: 'a token whose key cannot be loaded gets `SASL_AUTHENTICATION_FAILED`',
    why: 'clients treat that error as final',
    cost:
      "only the broker's log has the reason. Java, librdkafka and kafka-python connect again; kafkajs reports " +
      'any failure during SASL as `KafkaJSSASLAuthenticationError`, so the program has to call `connect` again'
  },
  {
    here: 'Every broker reports itself as the controller',
    kafka: 'with KRaft, it reports a random live broker',
    why: "it forwards administrative requests, as Kafka's brokers do, so clients need not reach the controllers",
    cost:
      'a tool that asks several brokers shows a different controller for each; `kafka-metadata-quorum` shows the ' +
      'real one'
  },
  {
    here: 'A Metadata request that auto-creates topics waits up to 2 s for them, and creates at most 100',
    kafka: 'it answers `UNKNOWN_TOPIC_OR_PARTITION` at once, and the topics exist at a later attempt',
    why: 'some clients report that error to the application',
    cost:
      'that request, and those behind it on the connection, can take up to 2 s longer; further topics need ' +
      'another request'
  },
  {
    here: 'A sequence number that is used again after an abort belongs to a new record',
    kafka: 'with clients before 4.0 the record may be taken for the aborted one, and lost',
    why: 'kafkajs reuses the numbers of a request that failed, even if its records were stored',
    cost:
      "a copy of an aborted batch that the network delays until the producer's next transaction has added the " +
      'partition counts with that transaction, where Kafka drops it as a duplicate. Producers with an epoch for each ' +
      'transaction (KIP-890) are not affected',
    allows: (one) =>
      one.api === 'Produce' &&
      one.path.endsWith('baseOffset') &&
      hasErrors(one, 'NONE', 'NONE') &&
      typeof one.request['transactionalId'] === 'string' &&
      repeatsAbortedBatch(one) &&
      // Each step adds at most one record or marker to a partition.
      Number(one.weir) > Number(one.kafka) &&
      Number(one.weir) < one.history.length,
    changesState: true
  },
  ...COORDINATOR_DIFFERENCES,
  {
    here:
      'A broker rejects new groups beyond `max.groups` with `GROUP_MAX_SIZE_REACHED`, new transactional ids ' +
      'beyond `max.transactional.ids` with `POLICY_VIOLATION`, and a JoinGroup with more than 32 protocols with ' +
      '`INCONSISTENT_GROUP_PROTOCOL`',
    kafka: 'no such limits',
    why: 'they bound the memory and time that clients can take',
    cost: "the client's error does not name the setting; the broker's log does"
  },
  {
    here:
      'DescribeGroups, ConsumerGroupDescribe, DescribeTransactions, DescribeProducers, ElectLeaders, ' +
      'OffsetFetch and ' +
      'ListOffsets answer once for what a request names several times; OffsetFetch at most twice for a partition',
    kafka: 'they may repeat the entry',
    why: 'a small request could ask for a response of gigabytes',
    cost:
      'a program that repeats a name gets a shorter list from clients that pass the response on, such as ' +
      '`describeGroups` and `fetchOffsets` of kafkajs. The admin clients of Java and librdkafka never send a group ' +
      'twice, and Sarama finds groups by name',
    allows: (one) => ANSWERED_ONCE.has(one.api) && isOfRepeated(one)
  },
  {
    here: 'A commit of more than 1,000 offsets stores only the last one of a repeated partition',
    kafka: 'it stores each, and fails when they exceed one batch',
    why: 'encoding them all would stall the broker for seconds',
    cost: 'none: the last offset counts in both'
  },
  {
    here: '`__consumer_offsets` cannot be deleted, get more partitions, or another `cleanup.policy` than `compact`',
    kafka: 'it can, and groups lose their offsets',
    why: 'nobody wants that',
    cost: 'a script that does so gets an error'
  },
  {
    here: '`__consumer_offsets` gets its missing replicas by itself when there are more brokers',
    kafka: 'by hand',
    why: '[Operations](operations.md#the-offsets-topic)',
    cost: 'the topic is copied once to each new replica'
  },
  {
    here: 'A transaction is aborted as soon as its timeout has passed',
    kafka: 'at the next check for expired transactions, up to 10 s later',
    why: '`read_committed` consumers wait no longer than the timeout',
    cost:
      'a producer that exceeds its timeout is always fenced, while Kafka often lets it commit. ' +
      '@platformatic/kafka uses its `timeout` option, only 5 s by default: raise it'
  },
  {
    here: 'A rebalance waits 0.5 s for a new member that was given an id and has not joined with it',
    kafka: "until that member's session timeout",
    why: 'a consumer that crashes in a loop does not stall the group',
    cost: 'a member that takes longer between its two JoinGroup requests causes a second rebalance; its id stays valid'
  },
  {
    here:
      'A group has at most 10,000 members (`group.max.size`), and a classic group at most 16 MiB of member ' +
      'metadata. A new member never displaces an old one',
    kafka: 'no limit by default; with one, a new member can displace an old one during a classic rebalance',
    why: 'memory is bounded',
    cost:
      '`GROUP_MAX_SIZE_REACHED` for a new member, and for an existing one that rejoins with metadata that no ' +
      'longer fits. Java and kafkajs do not retry it, nor does librdkafka in the new protocol'
  },
  {
    here:
      'The heartbeat interval of the new group protocol is capped at a third of ' +
      '`group.consumer.session.timeout.ms`',
    kafka: 'the interval is used as set, and must be below the session timeout',
    why: 'shortening only the session timeout must not evict live members',
    cost:
      'with a session under 15 s, more heartbeats; librdkafka times them out sooner, and may then lose its ' +
      'partitions and rejoin'
  },
  {
    here:
      "A regex subscription of the new group protocol is limited by the ACLs of each member's own user, and " +
      'follows ACL changes at once',
    kafka: 'by the ACLs of the member whose heartbeat last refreshed the regex, and only at the next refresh',
    why: "members of different users must not get each other's topics",
    cost: 'one rebalance when an ACL change affects a member, or when a member connects from another address'
  },
  {
    here: 'Metadata returns `UNKNOWN_TOPIC_ID` for the id of a topic that the caller may not describe',
    kafka: '`TOPIC_AUTHORIZATION_FAILED`',
    why: 'the response does not confirm that the topic exists',
    cost: 'a missing permission looks like a deleted topic',
    allows: (one) => one.api === 'Metadata' && hasErrors(one, 'TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_TOPIC_ID')
  },
  {
    here: 'A static member of a classic group that restarts with other topics starts a rebalance',
    kafka: 'it gets its old assignment',
    why: 'otherwise nobody reads the added topic',
    cost: 'one rebalance for each member of such a deployment'
  },
  {
    here: 'A consumer with `client.rack` is sent to an in-sync replica in its rack',
    kafka: 'when `replica.selector.class` says so',
    why: 'nothing to set up',
    cost: 'a follower learns the high watermark after its leader, so records arrive slightly later'
  },
  {
    here: "A byte quota allows a burst of one second, and a fetch returns at most one second's worth, or one batch",
    kafka:
      'a burst of about ten seconds. A fetch that would exceed it is dropped, every time if one batch is that ' +
      'large',
    why: 'a consumer gets its quota whatever its fetch size, and a large record gets through',
    cost:
      'shorter bursts are throttled, and a consumer with large fetches gets more than from Kafka, which stays ' +
      'below the quota: at 100 kB/s, kcat reads 3.4 MB in 35 s, and 1.8 MB from Kafka'
  },
  {
    here: 'A Produce request of a client above its quota waits, also on a new connection',
    kafka: 'only the connection that exceeded the quota is muted',
    why: 'reconnecting must not escape the quota',
    cost:
      'such a request can time out and be retried, which can duplicate its records without idempotence; held ' +
      'requests with `acks=0` are dropped when the broker stops'
  },
  {
    here:
      'A request is limited to 16 MiB by default and 64 MiB at most (`max.request.bytes`), whatever ' +
      '`max.message.bytes` allows',
    kafka: '100 MiB by default, 2 GiB at most',
    why: 'a request is held in memory as a whole',
    cost:
      'the connection of a larger request is closed without an error code, so the client retries in vain; raise ' +
      'the setting for records above 16 MiB'
  },
  {
    here:
      'A batch may decompress to 64 MiB. Of batches that expand over a hundredfold and beyond 1 MiB, a broker ' +
      'decompresses about 64 MiB in one turn of its event loop. The rest wait for later turns, and later batches of ' +
      'their partitions wait behind them: at most 10,000 batches or 128 MiB as sent',
    kafka: 'no limit',
    why: 'decompression blocks the event loop',
    cost:
      'a larger batch gets `MESSAGE_TOO_LARGE`. A batch that finds the queue full gets the retriable ' +
      "`NOT_ENOUGH_REPLICAS`, and one that is still queued at its request's timeout is dropped with " +
      '`REQUEST_TIMED_OUT`. After either, kafkajs resends its whole request and, without idempotence, duplicates the ' +
      'batches that were accepted'
  },
  {
    here: 'DeleteRecords (`weir topic trim`) works on a topic with `cleanup.policy=compact`',
    kafka: '`POLICY_VIOLATION`',
    why: 'it frees a full disk, or gives up corrupt records, without a change of policy',
    cost: 'nothing stops a mistaken call: keys whose last value lies before the offset are lost',
    allows: (one) => one.api === 'DeleteRecords' && hasErrors(one, 'POLICY_VIOLATION', 'NONE', 'OFFSET_OUT_OF_RANGE'),
    changesState: true
  },
  {
    here: 'ListOffsets for the largest timestamp ignores records that DeleteRecords has removed',
    kafka: 'it can return the offset of such a record, until its segment is deleted',
    why: 'a consumer that seeks to that offset gets `OFFSET_OUT_OF_RANGE`',
    cost: 'none: clients pass the result on, and an empty partition gets -1 from Kafka too',
    allows: (one) =>
      one.api === 'ListOffsets' &&
      /\.(timestamp|offset|leaderEpoch)$/.test(one.path) &&
      hasErrors(one, 'NONE', 'NONE') &&
      findsDeletedRecord(one)
  },
  {
    here: '`compression.lz4.level` and `preallocate` are accepted and have no effect',
    kafka: 'they choose the LZ4 compressor, and allocate whole segments',
    why: 'the LZ4 library has one level; files grow in small steps',
    cost: 'batches that the leader recompresses with LZ4 may be larger; disk space is not reserved'
  },
  {
    here: '`compression.zstd.level` 20 to 22 acts as 19 for a batch of more than 4 MiB before compression',
    kafka: 'the level applies to every batch',
    why: 'these levels need up to 700 MB, which the broker could not release',
    cost: 'such batches may be slightly larger'
  },
  {
    here:
      'A `read_committed` fetch lists only the aborted transactions that have a record or their marker in the ' +
      'response, in order of appearance',
    kafka: "all that overlap the segment's range, in the order of their markers",
    why: 'kafkajs returns aborted records when two transactions overlap and the list is not in this order',
    cost: 'none: Java and librdkafka sort the list'
  },
  {
    here: 'A replica that missed tombstones or transaction markers is [rebuilt](operations.md#log-compaction-and-tombstones)',
    kafka: 'it keeps deleted keys and open transactions',
    why: 'it may become the leader',
    cost: 'the partition is copied again; a dead follower delays the removal of tombstones on its leader'
  },
  {
    here: 'Offsets and timestamps are integers within ±(2^53−1)',
    kafka: '64-bit integers',
    why: "JavaScript's exact integers",
    cost:
      'a batch with a timestamp beyond that gets `INVALID_TIMESTAMP`; in other requests, such as an offset ' +
      'commit, a larger value is silently replaced by 2^53−1'
  },
  {
    here:
      'A broker accepts 1,000 connections, 500 from one address, unless [configured](configuration.md#brokers) ' +
      'otherwise; fewer with a low [limit on open files](troubleshooting.md#too-many-open-files)',
    kafka: 'no limit',
    why: 'a broker bounds everything that it holds',
    cost: 'further connections are closed at once; all clients behind one proxy or NAT share the 500'
  },
  {
    here:
      'A connection is closed if a TLS handshake or a required login is still outstanding after 10 s. On a port ' +
      'that accepts both TLS and plaintext, the first byte must arrive in that time',
    kafka: 'it stays until `connections.max.idle.ms`, 10 minutes by default',
    why: 'unauthenticated connections would use up the limit above',
    cost:
      "kafka-go's `Dial` and `DialLeader` send nothing without TLS or SASL, so on a port that accepts both, a " +
      'plaintext `Conn` that is first used later than that fails. Call its `ApiVersions` right after dialing'
  },
  {
    here: 'Removing a user or setting their password, even to the same value, closes their connections',
    kafka: 'open connections stay until they have to re-authenticate',
    why: 'a leaked password stops working at once',
    cost:
      'requests in flight fail, and a producer without idempotence may duplicate them. Group members that can ' +
      'authenticate again keep their partitions'
  },
  {
    here: 'A broker whose volume is nearly full rejects records and serves everything else',
    kafka: 'the log directory goes offline when it is full, and the broker stops with its last one',
    why: 'see [full disks](troubleshooting.md#disk-full)',
    cost:
      'the last 5 % of the volume, at most 256 MiB, stays unused; producers get a retriable error unless another ' +
      'replica has room'
  },
  {
    here: 'A topic that does not set `min.insync.replicas` reports it as a default',
    kafka: 'as a dynamic setting of the cluster',
    why: 'Kafka stores it there for its eligible leader replicas (KIP-966), which Weir does not have',
    cost: 'tools show another source for the same value',
    allows: (one) =>
      one.path.includes('synonyms')
        ? lacksDynamicDefault(one)
        : nameOf(one.kafkaParents[0]) === 'min.insync.replicas' &&
          one.path.endsWith('configSource') &&
          one.kafka === DYNAMIC_DEFAULT &&
          one.weir === 5
  },
  {
    here:
      'ApiVersions lists [fewer APIs and versions](#apis-and-versions), and `transaction.version` as its only ' +
      'feature',
    kafka: 'it also has share groups, streams groups, delegation tokens, and the features of KRaft',
    why: 'a broker lists what it serves',
    cost: 'clients use the newest version that both sides know; `kafka-features` shows one feature',
    allows: ({ api, path, kafka, weir }) =>
      api === 'ApiVersions' &&
      (path === 'apiKeys.maxVersion'
        ? Number(weir) < Number(kafka)
        : weir === undefined &&
          isStruct(kafka) &&
          nameOf(kafka) !== 'transaction.version' &&
          APIS.every(({ key }) => key !== kafka['apiKey']))
  },
  {
    here: 'ApiVersions accepts any name and version of the client software',
    kafka: '`INVALID_REQUEST` unless both consist of letters, digits, `.` and `-`',
    why: 'Kafka uses them in the names of metrics; Weir does not read them',
    cost: 'a client with such a name works here and fails with Kafka',
    allows: (one) =>
      one.api === 'ApiVersions' &&
      hasErrors(one, 'INVALID_REQUEST', 'NONE') &&
      Object.values(one.request).some((text) => !/^[a-z\d]([a-z\d.-]*[a-z\d])?$/i.test(String(text))),
    changesState: true
  },
  {
    here:
      'The response to a repeated batch of an idempotent producer has no append time, unless the topic uses ' +
      '`LogAppendTime`',
    kafka: 'it has the largest timestamp of the batch',
    why: 'the repeat gets the same response as the first attempt',
    cost: 'none: the producer reports the timestamp of each record, as it does without a retry',
    allows: ({ api, path, kafka, weir, history, kafkaParents: [partition] }) =>
      api === 'Produce' &&
      path.endsWith('logAppendTimeMs') &&
      weir === -1 &&
      kafka !== NOW &&
      callsOf(history, api)
        .flatMap(({ response }) => structsIn(response))
        .some(({ index, baseOffset }) => index === partition!['index'] && baseOffset === partition!['baseOffset'])
  },
  {
    here: 'Fetch ignores `LastFetchedEpoch`',
    kafka: 'it reports where the log of the caller diverges',
    why: 'it is for followers, and those of Weir replicate over gRPC',
    cost:
      'none for Java, librdkafka and franz-go, which send -1 and detect truncation with OffsetForLeaderEpoch. ' +
      'kafka-python 3 sends an epoch, but also checks its position when it sees a new leader epoch. ' +
      '`@platformatic/kafka` sends one and ignores the reported divergence',
    allows: ({ api, version, request, kafka, kafkaParents, weirParents }) =>
      api === 'Fetch' &&
      version >= 12 &&
      ['NONE', 'OFFSET_OUT_OF_RANGE'].includes(errorAt(weirParents) ?? '') &&
      // In a session Weir leaves out a partition without news.
      [...(Number(request['sessionEpoch']) > 0 ? structsIn(kafka) : []), ...kafkaParents].some(
        (one) =>
          (isStruct(one['divergingEpoch']) ||
            (errorAt([one]) === 'OFFSET_OUT_OF_RANGE' && errorAt(weirParents) === 'NONE')) &&
          structsIn(request).some(
            ({ partition, lastFetchedEpoch }) => partition === one['partitionIndex'] && Number(lastFetchedEpoch) >= 0
          )
      ),
    changesState: true
  },
  {
    here: '`CLUSTER_ACTION` on the cluster does not replace `DESCRIBE` on a topic in OffsetForLeaderEpoch',
    kafka: 'it does, for followers',
    why: 'nodes are recognised by their certificates, not by ACLs',
    cost: 'a user with only that right gets `TOPIC_AUTHORIZATION_FAILED`',
    allows: ({ api, user, kafkaParents, weirParents }) =>
      api === 'OffsetForLeaderEpoch' &&
      user === 'operator' &&
      errorAt(weirParents) === 'TOPIC_AUTHORIZATION_FAILED' &&
      errorAt(kafkaParents) !== errorAt(weirParents)
  },
  {
    here: 'One request may change both SCRAM mechanisms of a user',
    kafka: '`DUPLICATE_RESOURCE`',
    why: 'both credentials of a new password take effect together',
    cost: 'a script that relies on it fails with Kafka',
    allows: (one) =>
      one.api === 'AlterUserScramCredentials' &&
      hasErrors(
        one,
        'DUPLICATE_RESOURCE',
        'NONE',
        'UNACCEPTABLE_CREDENTIAL',
        'UNSUPPORTED_SASL_MECHANISM',
        'RESOURCE_NOT_FOUND'
      ) &&
      new Set(
        structsIn(one.request)
          .filter(({ name }) => name === one.kafkaParents[0]!['user'])
          .map(({ mechanism }) => mechanism)
      ).size > 1,
    changesState: true
  },
  {
    here: 'A byte rate or connection rate in a quota may be a fraction',
    kafka: '`INVALID_REQUEST`',
    why: 'all quotas are stored and applied as floating-point numbers',
    cost: 'such a quota cannot be copied to Kafka',
    allows: (one) =>
      one.api === 'AlterClientQuotas' &&
      hasErrors(one, 'INVALID_REQUEST', 'NONE') &&
      structsIn(one.request).some(
        ({ key, value, remove }) =>
          /(byte|creation)_rate$/.test(String(key)) && remove === false && !Number.isInteger(value)
      ),
    changesState: true
  },
  {
    here: 'In a fetch session, a partition of a deleted topic that is named by its id gets `UNKNOWN_TOPIC_ID`',
    kafka: 'the session remembers the name, and the error is the one for that name',
    why: 'sessions hold only what the client sent',
    cost:
      'none for Java and librdkafka, which refresh their metadata after each of these errors. franz-go reports ' +
      '`UNKNOWN_TOPIC_ID` to the program from the sixth in a row, as it does outside a session',
    allows: ({ api, path, request, history, weirParents, kafkaParents }) =>
      api === 'Fetch' &&
      callsOf(history, 'DeleteTopics').length > 0 &&
      Number(request['sessionEpoch']) > 0 &&
      path === 'responses.partitions.errorCode' &&
      errorAt(weirParents) === 'UNKNOWN_TOPIC_ID' &&
      errorAt(kafkaParents) !== 'NONE'
  },
  {
    here:
      'During SASL, ApiVersions is served at any time. Any other request out of order closes the connection, with ' +
      '`ILLEGAL_SASL_STATE` for the SASL requests',
    kafka:
      'ApiVersions only once and first; `ILLEGAL_SASL_STATE` for every request after the handshake, and for none ' +
      'before it',
    why: 'ApiVersions reveals nothing more the second time',
    cost: 'none: clients send these requests in order',
    allows: ({ api, path, user, kafka, weir, kafkaParents, history }) =>
      user === NOBODY &&
      (api === 'ApiVersions'
        ? kafka === 'connection closed' || errorAt(kafkaParents) === 'ILLEGAL_SASL_STATE'
        : path === '' &&
          (api.startsWith('Sasl')
            ? isStruct(weir) && errorAt([weir]) === 'ILLEGAL_SASL_STATE'
            : weir === 'connection closed' && lastApiOf(history) === 'SaslHandshake')),
    changesState: true
  },
  {
    here: 'ElectLeaders for all partitions lists only the topics that had an election',
    kafka: 'it lists the others too, without partitions',
    why: 'the caller may not be allowed to see their names',
    cost: 'none: clients report partitions',
    allows: ({ api, kafka, request, weir }) =>
      api === 'ElectLeaders' &&
      request['topicPartitions'] === null &&
      weir === undefined &&
      isStruct(kafka) &&
      structsIn(kafka).length === 1
  },
  {
    here: '`segment.bytes` may be below 1 MiB',
    kafka: '`INVALID_CONFIG`, since Kafka 4.0',
    why: 'small segments let tests see retention and compaction, and topics of Kafka 3 can be mirrored',
    cost: 'such a topic cannot be copied to Kafka 4, and has many files',
    allows: (one) =>
      hasErrors(one, 'INVALID_CONFIG', 'NONE') &&
      sentFor(one).some(
        ({ name, value }) => name === 'segment.bytes' && Number(value) >= 1024 && Number(value) < 2 ** 20
      ),
    changesState: true
  },
  {
    here: 'A Fetch request of at most 10,000 partitions that names one twice gets it twice',
    kafka: 'once',
    why: 'searching every fetch for repeats would slow down consumers',
    cost: 'none: clients keep their partitions in a map',
    allows: (one) => one.api === 'Fetch' && one.kafka === undefined && isOfRepeated(one),
    changesState: true
  },
  {
    here: 'A fetch that names a topic of more than 249 characters gets no session, or loses it',
    kafka: 'the session keeps the name',
    why: 'the memory of sessions is bounded, and no topic has such a name',
    cost: 'that consumer sends full requests',
    allows: ({ api, path, request, version, weir, weirParents }) =>
      api === 'Fetch' &&
      version < 13 &&
      (path === 'sessionId' ? weir === 0 : errorAt(weirParents) === 'FETCH_SESSION_ID_NOT_FOUND') &&
      structsIn(request['topics']).some(({ topic }) => typeof topic === 'string' && topic.length > 249),
    changesState: true
  },
  {
    here: 'CreateTopics accepts a number of partitions and a replication factor that agree with its assignment',
    kafka: '`INVALID_REQUEST` unless both are -1',
    why: 'the meaning is clear, and programs written for earlier releases must keep working',
    cost: 'such a program fails with Kafka',
    allows: (one) =>
      one.api === 'CreateTopics' &&
      hasErrors(one, 'INVALID_REQUEST', 'NONE', 'INVALID_REPLICA_ASSIGNMENT') &&
      structsIn(one.request).some(
        ({ name, assignments, numPartitions, replicationFactor }) =>
          name === nameOf(one.kafkaParents[0]) &&
          Array.isArray(assignments) &&
          assignments.length > 0 &&
          (numPartitions === assignments.length || (numPartitions === -1 && replicationFactor !== -1))
      ),
    changesState: true
  },
  {
    here:
      'Of two topics in one CreateTopics request whose names differ only in `.` and `_`, the second gets ' +
      '`INVALID_TOPIC_EXCEPTION`',
    kafka: 'it creates both; it checks only against existing topics',
    why: 'their metrics would have the same name',
    cost: 'such a pair cannot be created; Kafka rejects it too when they come in separate requests',
    allows: ({ api, weirParents }) =>
      api === 'CreateTopics' &&
      errorAt(weirParents) === 'INVALID_TOPIC_EXCEPTION' &&
      structsIn(weirParents.at(-1)).some(
        ({ name, errorCode }) =>
          errorCode === 0 && name !== nameOf(weirParents[0]) && folded(name) === folded(nameOf(weirParents[0]))
      ),
    changesState: true
  },
  {
    here: 'AlterConfigs that names a resource twice always gets `INVALID_REQUEST` for it',
    kafka: 'some such requests get no response',
    why: 'the client need not wait for its timeout',
    cost: 'none',
    allows: ({ api, request, kafka, weir }) => {
      if (api !== 'AlterConfigs' || kafka !== 'no response') return false
      const namesOf = (structs: readonly Struct[]) => structs.flatMap(({ resourceName }) => resourceName ?? [])
      const sent = namesOf(structsIn(request))
      const rejected = namesOf(structsIn(weir).filter((one) => errorAt([one]) === 'INVALID_REQUEST'))
      return sent.length === 2 && sent[0] === sent[1] && toJson(rejected) === toJson(sent)
    },
    changesState: true
  },
  {
    here: 'AlterPartitionReassignments lists a repeated topic once, and a repeat of a partition gets `INVALID_REQUEST`',
    kafka: 'it handles each entry by itself',
    why: 'two targets for one partition contradict each other',
    cost:
      'the first entry counts. Java keeps reassignments in a map, and so sends no repeat. kafkajs rejects a ' +
      'repeated topic itself, and throws the error for a repeated partition',
    allows: (one) =>
      one.api === 'AlterPartitionReassignments' &&
      (isOfRepeated(one) ||
        (one.path.endsWith('partitions.errorCode') &&
          errorAt(one.weirParents) === 'INVALID_REQUEST' &&
          isOfRepeated({ ...one, kafka: undefined, weir: one.weirParents[0] })))
  },
  {
    here: 'CreatePartitions reads an empty list of assignments as none',
    kafka: '`INVALID_REPLICA_ASSIGNMENT`',
    why: 'the meaning is clear, and programs written for earlier releases must keep working',
    cost: 'such a program fails with Kafka',
    allows: (one) =>
      one.api === 'CreatePartitions' &&
      hasErrors(one, 'INVALID_REPLICA_ASSIGNMENT', 'NONE') &&
      structsIn(one.request).some(
        ({ name, assignments }) => name === nameOf(one.kafkaParents[0]) && toJson(assignments) === '[]'
      ),
    changesState: true
  },
  {
    here: 'AlterConfigs and IncrementalAlterConfigs read null as an empty list of throttled replicas',
    kafka: '`INVALID_REQUEST`',
    why: 'kafka-go sends an empty value as null, and programs written for earlier releases must keep working',
    cost: 'such a program fails with Kafka',
    allows: (one) =>
      one.api.endsWith('AlterConfigs') &&
      hasErrors(
        one,
        'INVALID_REQUEST',
        'NONE',
        'INVALID_CONFIG',
        'UNKNOWN_TOPIC_OR_PARTITION',
        'INVALID_TOPIC_EXCEPTION',
        'TOPIC_AUTHORIZATION_FAILED'
      ) &&
      sentFor(one).some(
        ({ name, value, configOperation }) =>
          value === null && configOperation !== 1 && typeof name === 'string' && name.endsWith('.throttled.replicas')
      ),
    changesState: true
  },
  {
    here: 'IncrementalAlterConfigs that appends an empty value to a list leaves the list as it is',
    kafka: '`INVALID_CONFIG`, since the list would have an empty item',
    why: 'the meaning is clear, and programs written for earlier releases must keep working',
    cost: 'such a program fails with Kafka',
    allows: (one) =>
      one.api === 'IncrementalAlterConfigs' &&
      hasErrors(one, 'INVALID_CONFIG', 'NONE') &&
      sentFor(one).some(
        ({ name, value, configOperation }) =>
          configOperation === 2 && value === '' && /policy$|replicas$/.test(String(name))
      ),
    changesState: true
  },
  {
    here: 'DeleteAcls reports an ACL only under the first filter that matches it',
    kafka: 'under each',
    why: 'a small request could ask for a response of gigabytes',
    cost: 'a later filter appears to have matched less; the same ACLs are deleted',
    allows: ({ api, kafka, weir, weirParents }) =>
      api === 'DeleteAcls' &&
      weir === undefined &&
      structsIn(weirParents.at(-1)).some((acl) => toJson(acl) === toJson(kafka))
  }
]
