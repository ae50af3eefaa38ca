// Creates the transaction coordinator runtime and the definition of its internal topic from the broker configuration.

import { errFrom, ErrorCode, ok, WeirError, type Result } from '../../src/lib/base/error-code.ts'
import type { TableBudget } from '../../src/lib/base/memory/table-budget.ts'
import { NODE } from '../../src/lib/base/principal.ts'
import type { BrokerConfig } from '../../src/lib/config/keys.ts'
import { internalPolicy } from '../../src/lib/metadata/coordinator-topic.ts'
import { TRANSACTIONS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import type { Ports } from '../../src/lib/ports.ts'
import type { ProducerIdManager } from '../cluster/producer-id-manager.ts'
import type { MissingTopic } from '../cluster/topic-creation.ts'
import { IdLimit } from '../coordinator/id-limit.ts'
import { CoordinatorRuntime } from '../coordinator/runtime.ts'
import { createMarkerWriter, type MarkerWriterDependencies } from '../transaction/markers.ts'
import { transactionCodec } from '../transaction/transaction-record-codec.ts'
import type { TransactionRuntime } from '../transaction/transaction-coordinator.ts'
import { TransactionShard } from '../transaction/transaction-shard.ts'

const PRODUCER_ID_TIMEOUT_MS = 2_000

export interface TransactionRuntimeDependencies extends MarkerWriterDependencies {
  readonly producerIds: ProducerIdManager
  readonly tables: TableBudget
}

export function createTransactionRuntime(
  config: BrokerConfig,
  ports: Ports,
  parts: TransactionRuntimeDependencies
): TransactionRuntime {
  const { image, producerIds } = parts
  const { clock, timers, random, logger, metrics, onInternalError } = ports
  const shardDeps = {
    markers: createMarkerWriter(parts, random),
    newProducerId: () => newProducerId(producerIds),
    limit: new IdLimit(
      {
        table: 'transactionalIds',
        tables: parts.tables,
        error: 'POLICY_VIOLATION',
        max: () => config['max.transactional.ids'],
        shards: () => runtime.servingShards()
      },
      ports
    ),
    settings: {
      get timeoutMaxMs() {
        return config['transaction.max.timeout.ms']
      },
      get expirationMs() {
        return config['transactional.id.expiration.ms']
      }
    }
  }
  const runtime: TransactionRuntime = new CoordinatorRuntime({
    topic: TRANSACTIONS_TOPIC,
    brokerId: config['node.id'],
    codec: transactionCodec,
    clock,
    timers,
    random,
    logger,
    metrics,
    image,
    onInternalError,
    get writeTimeoutMs() {
      return config['offsets.commit.timeout.ms']
    },
    newShard: (context) => new TransactionShard(context, shardDeps)
  })
  return runtime
}

async function newProducerId(producerIds: ProducerIdManager): Promise<Result<number>> {
  try {
    return ok(await producerIds.next(NODE, PRODUCER_ID_TIMEOUT_MS))
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    // Use a retriable error code, so that the client tries again.
    return errFrom({ ...error.fault(), code: ErrorCode.COORDINATOR_NOT_AVAILABLE })
  }
}

/** Returns the definition of `__transaction_state`. See also `offsetsTopic`. */
export function transactionsTopic(config: BrokerConfig): MissingTopic {
  return {
    name: TRANSACTIONS_TOPIC,
    partitions: config['transaction.state.log.num.partitions'],
    replicationFactor: config['transaction.state.log.replication.factor'],
    configs: [
      internalPolicy(TRANSACTIONS_TOPIC),
      { key: 'compression.type', value: 'producer' },
      { key: 'segment.bytes', value: String(config['offsets.topic.segment.bytes']) }
    ]
  }
}
