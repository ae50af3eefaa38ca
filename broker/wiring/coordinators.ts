// The coordinators of a broker, for groups and for transactions, and what ties them to the partitions that it leads.

import type { Access } from '../../src/access/authorizer.ts'
import type { BrokerConfig } from '../../src/config/keys.ts'
import { coordinatorTopic } from '../../src/metadata/coordinator-topic.ts'
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../src/metadata/topic-name.ts'
import type { Ports } from '../../src/ports.ts'
import { coordinatorPartition } from '../coordinator/coordinator-location.ts'
import { epochKnownBy, ledPartition } from './coordinator-partition.ts'
import { groupRuntime } from './create-group-coordinator.ts'
import { GroupCoordinator, type GroupAdmission } from '../group/group-coordinator.ts'
import type { Partition } from '../replica/partition.ts'
import { transactionRuntime, type TransactionParts } from './create-transaction-coordinator.ts'
import { forOffsetCommits, createPartitionVerifier } from '../transaction/partition-verification.ts'
import { TransactionCoordinator } from '../transaction/transaction-coordinator.ts'

export interface CoordinatorDependencies extends TransactionParts {
  readonly access: Access
  readonly partition: (topicId: string, index: number) => Partition | undefined
}

export type Coordinators = ReturnType<typeof coordinatorsOf>

export function coordinatorsOf(config: BrokerConfig, ports: Ports, deps: CoordinatorDependencies) {
  const { access, brokerCalls, image, partition } = deps
  const { clock, timers } = ports
  const groupShards = groupRuntime(config, ports, image, access)
  const transactionShards = transactionRuntime(config, ports, deps)
  const addOrVerifyPartition = createPartitionVerifier({ brokerCalls, clock, timers, image })
  /** Offsets that a group commits in a transaction are let in as records of the partition that keeps them. */
  const admissionOf = (groupId: string): GroupAdmission | undefined => {
    const place = coordinatorPartition(image(), OFFSETS_TOPIC, groupId)
    const topicId = image().topicIdByName.get(OFFSETS_TOPIC)
    const admission = place && partition(topicId!, place.partition)?.admission
    return admission === undefined
      ? undefined
      : {
          mustWait: (producer) => admission.mustWait(producer),
          run: (producer, ask, admit) => admission.run(producer, ask, admit),
          ask: (transaction, producer) => addOrVerifyPartition(transaction, producer, place!).then(forOffsetCommits)
        }
  }
  const leadership = { timers, epochKnownBy: epochKnownBy(brokerCalls) }
  return {
    groupShards,
    transactionShards,
    addOrVerifyPartition,
    groups: new GroupCoordinator(groupShards, access, admissionOf, timers),
    transactions: new TransactionCoordinator(transactionShards, access, image),
    /** This broker leads the partition from now on. */
    onLead: (led: Partition): void => {
      for (const [topic, runtime] of [
        [OFFSETS_TOPIC, groupShards],
        [TRANSACTIONS_TOPIC, transactionShards]
      ] as const) {
        if (coordinatorTopic(image(), topic)?.id !== led.topicId) continue
        runtime.lead(ledPartition(led, leadership))
        led.watchers.add({
          markerAppended: (producerId, isCommitted) => {
            runtime.endTransaction(led.index, producerId, isCommitted)
          }
        })
      }
    }
  }
}
