// Encodes and decodes the records of `__transaction_state` in Kafka's format.

import { ByteReader } from '../../src/lib/base/bytes.ts'
import { err, ok, type Result } from '../../src/lib/base/error-code.ts'
import { int16, int32, int64, int8, list, string, WEIR_TAG, type Received } from '../../src/lib/kafka/schema.ts'
import { readFields, writeVersioned } from '../coordinator/record-bytes.ts'
import type { RecordCodec } from '../coordinator/shard.ts'
import { listJoinedEpochs } from './joined-epochs.ts'
import { NO_PARTITIONS, STATUSES, type TransactionRecord, type TransactionState } from './transaction-records.ts'

const KEY_VERSION = 0
const VALUE_VERSION = 1
const FLEXIBLE_FROM = 1
/** The Kafka `transaction.version` from which every commit or abort bumps the producer epoch (KIP-890). */
const EPOCH_BUMP_VERSION = 2
/** This field is specific to Weir, so its tag is far from those that Kafka assigns. */
const JOINED_EPOCHS_TAG = 10_000

const KEY = { transactionalId: string }
const VALUE = {
  producerId: int64,
  previousProducerId: int64.from(1).tagged(0),
  nextProducerId: int64.from(1).tagged(1),
  producerEpoch: int16,
  transactionTimeoutMs: int32,
  transactionStatus: int8,
  transactionPartitions: list({
    topic: string,
    partitionIds: list(int32),
    joinedEpochs: list(int32).from(1).tagged(JOINED_EPOCHS_TAG)
  }).nullable(),
  transactionLastUpdateTimestampMs: int64,
  transactionStartTimestampMs: int64,
  clientTransactionVersion: int16.from(1).tagged(2),
  lastProducerEpoch: int16.from(1).tagged(4),
  provisionalSinceMs: int64.from(1).tagged(WEIR_TAG),
  lossEpoch: int32.from(1).tagged(WEIR_TAG + 1)
}

export const transactionCodec: RecordCodec<TransactionRecord> = {
  encode: ({ transactionalId, value }) => ({
    key: writeVersioned(KEY_VERSION, KEY, { transactionalId }, false),
    value: value === null ? null : writeVersioned(VALUE_VERSION, VALUE, fieldsOf(value), true)
  }),
  decode: (keyBytes, valueBytes) => {
    const keyReader = new ByteReader(keyBytes)
    if (keyReader.int16() !== KEY_VERSION && keyReader.fault === undefined) return ok(undefined)
    const { transactionalId } = readFields(KEY, KEY_VERSION, false, keyReader) as { readonly transactionalId: string }
    if (keyReader.fault !== undefined) return corruptRecord('key', keyReader)
    if (valueBytes === null) return ok({ transactionalId, value: null })
    const reader = new ByteReader(valueBytes)
    const version = reader.int16()
    if (version < 0 || version > VALUE_VERSION)
      reader.fail(`unsupported version ${version}, expected 0 to ${VALUE_VERSION}`)
    const fields =
      reader.fault !== undefined
        ? undefined
        : (readFields(VALUE, version, version >= FLEXIBLE_FROM, reader) as Received<typeof VALUE>)
    const status = STATUSES[fields?.transactionStatus ?? -1]
    if (fields === undefined || reader.fault !== undefined) return corruptRecord('value', reader)
    if (status === undefined) return err('INVALID_RECORD', `unknown transaction status ${fields.transactionStatus}`)
    return ok({
      transactionalId,
      value: {
        producerId: fields.producerId,
        producerEpoch: fields.producerEpoch,
        ...(fields.lastProducerEpoch !== undefined && { previousEpoch: fields.lastProducerEpoch }),
        previousProducerId: fields.previousProducerId ?? -1,
        nextProducerId: fields.nextProducerId ?? -1,
        timeoutMs: fields.transactionTimeoutMs,
        status,
        partitions: fields.transactionPartitions?.length
          ? new Map(fields.transactionPartitions.map(({ partitionIds, topic }) => [topic, new Set(partitionIds)]))
          : NO_PARTITIONS,
        ...joinedEpochsIn(fields),
        bumpsEpoch: (fields.clientTransactionVersion ?? 0) >= EPOCH_BUMP_VERSION,
        lastUpdateMs: fields.transactionLastUpdateTimestampMs,
        startMs: fields.transactionStartTimestampMs,
        ...(fields.provisionalSinceMs !== undefined && { provisionalSinceMs: fields.provisionalSinceMs }),
        ...(fields.lossEpoch !== undefined && { lossEpoch: fields.lossEpoch })
      }
    })
  }
}

function joinedEpochsIn(fields: Received<typeof VALUE>): Pick<TransactionState, 'joinedEpochs'> {
  const byTopic = new Map<string, Map<number, number>>()
  for (const { joinedEpochs, partitionIds, topic } of fields.transactionPartitions ?? []) {
    if (joinedEpochs !== undefined)
      byTopic.set(topic, new Map(partitionIds.map((id, at) => [id, joinedEpochs[at] ?? 0])))
  }
  return byTopic.size === 0 ? {} : { joinedEpochs: byTopic }
}

function fieldsOf(state: TransactionState): Readonly<Record<string, unknown>> {
  const omitIfUnset = (id: number) => (id < 0 ? undefined : id)
  return {
    producerId: state.producerId,
    previousProducerId: omitIfUnset(state.previousProducerId),
    nextProducerId: omitIfUnset(state.nextProducerId),
    producerEpoch: state.producerEpoch,
    transactionTimeoutMs: state.timeoutMs,
    transactionStatus: STATUSES.indexOf(state.status),
    transactionPartitions:
      state.status === 'Empty'
        ? null
        : [...state.partitions].map(([topic, ids]) => ({
            topic,
            partitionIds: [...ids],
            joinedEpochs: listJoinedEpochs(state.joinedEpochs, topic, ids)
          })),
    transactionLastUpdateTimestampMs: state.lastUpdateMs,
    transactionStartTimestampMs: state.startMs,
    clientTransactionVersion: state.bumpsEpoch ? EPOCH_BUMP_VERSION : undefined,
    lastProducerEpoch: state.previousEpoch,
    provisionalSinceMs: state.provisionalSinceMs,
    lossEpoch: state.lossEpoch
  }
}

function corruptRecord(part: string, { fault }: ByteReader): Result<never> {
  return err('INVALID_RECORD', `corrupt transaction record ${part}: ${fault}`)
}
