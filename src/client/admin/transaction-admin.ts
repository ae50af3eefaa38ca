// The admin operations for transactions. Any broker forwards them to the transaction coordinator.

import { weirError } from '../../lib/base/error-code.ts'
import { methods } from '../../lib/rpc/protos.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { callLeader } from '../cluster/leader-call.ts'
import { callBroker, deadlineOf, throwIfFailed, type AdminPart } from './admin-caller.ts'

export function transactionAdmin(cluster: ClusterClient) {
  return {
    async listTransactions() {
      return (await callBroker(cluster, methods.transactions.listTransactions, {})).transactions
    },

    async describeTransaction(transactionalId) {
      const {
        transactions: [description]
      } = await callBroker(cluster, methods.transactions.describeTransactions, { transactionalIds: [transactionalId] })
      throwIfFailed(description?.status)
      if (description === undefined || description.listing === null) {
        throw weirError(
          'UNKNOWN_SERVER_ERROR',
          `the response contains no description of transactional id ${transactionalId}`
        )
      }
      const { listing, partitions, producerEpoch, timeoutMs } = description
      return { ...listing, producerEpoch, timeoutMs, partitions }
    },

    async abortTransaction(transactionalId) {
      await callBroker(cluster, methods.transactions.abortTransaction, { transactionalId })
    },

    async abortHangingTransaction({ partition, topic }, producerId) {
      await callLeader(
        cluster,
        { topic, partition },
        methods.transactions.abortHangingTransaction,
        () => ({ topic, partition, producerId }),
        deadlineOf(cluster)
      )
    }
  } satisfies AdminPart
}
