// Describes the controller quorum, and adds and removes its members.

import { ErrorCode, WeirError, weirError } from '../../lib/base/error-code.ts'
import { retry } from '../../lib/base/retry.ts'
import type { AddControllerResponse } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { callUserFunction } from '../callbacks.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { ControllerAddress } from '../types.ts'
import { call, deadlineOf, type AdminPart } from './admin-caller.ts'

const POLL_MS = 50
/** How long a new controller may be unreachable, because it may have been started just before the call. */
const UNREACHABLE_GRACE_MS = 5_000
/** The minimum timeout of one request, so that the last request before a deadline can still succeed. */
const REQUEST_TIMEOUT_MS_MIN = 3_000

export function quorumAdmin(cluster: ClusterClient) {
  return {
    async describeQuorum() {
      const quorum = await call(cluster, methods.admin.describeQuorum, {})
      cluster.learnVoters(quorum.voters)
      return quorum
    },

    async addController({ id, address }, { onProgress } = {}) {
      const deadlineMs = deadlineOf(cluster)
      let step = await addStep(cluster, { id, address }, deadlineMs)
      try {
        while (!step.voter) {
          const { matchIndex, commitIndex } = step
          if (onProgress !== undefined) callUserFunction('onProgress', () => onProgress({ matchIndex, commitIndex }))
          if (cluster.nowMs >= deadlineMs) {
            throw weirError(
              'REQUEST_TIMED_OUT',
              `controller ${id} did not catch up within ${cluster.timeoutMs} ms: ` +
                `it has ${matchIndex} of ${commitIndex} log entries`,
              'check its log and that it can reach the active controller, then retry with a longer timeout'
            )
          }
          await cluster.lifetime.sleep(POLL_MS)
          step = await addStep(cluster, { id, address }, deadlineMs)
        }
      } catch (error) {
        await removeLearner(cluster, id)
        throw error
      }
      return this.describeQuorum()
    },

    async removeController(id) {
      // The request itself succeeds for an unknown id, because a retry after a failover may find the controller removed.
      const { voters, learners = [] } = await this.describeQuorum()
      const ids = [...voters, ...learners].map((member) => member.id)
      // Send it in any case. The description may show a removal that is not committed, and that a new leader would revert.
      const request = { id, learnerOnly: false }
      const { changed } = await call(cluster, methods.admin.removeController, request)
      if (!changed && !ids.includes(id)) {
        throw weirError(
          'VOTER_NOT_FOUND',
          `controller ${id} is not a member of the quorum`,
          `the members are ${ids.join(', ')}`
        )
      }
      return this.describeQuorum()
    }
  } satisfies AdminPart
}

/** Sends one AddController request, and repeats it for a short time while the new controller is unreachable. */
async function addStep(
  cluster: ClusterClient,
  controller: ControllerAddress,
  deadlineMs: number
): Promise<AddControllerResponse> {
  const graceEndMs = Math.min(deadlineMs, cluster.nowMs + UNREACHABLE_GRACE_MS)
  return await retry({
    run: () => {
      const untilMs = Math.max(deadlineMs, cluster.nowMs + REQUEST_TIMEOUT_MS_MIN)
      return cluster.callAny(methods.admin.addController, { ...controller, learnerOnly: false }, untilMs)
    },
    isRetriable: (error) =>
      error instanceof WeirError && error.code === ErrorCode.BROKER_NOT_AVAILABLE && cluster.nowMs < graceEndMs,
    pause: () => cluster.lifetime.sleep(POLL_MS)
  })
}

/** Undoes a failed addition. If that fails too, the learner remains, which does not affect the majority. */
async function removeLearner(cluster: ClusterClient, id: number): Promise<void> {
  const deadlineMs = cluster.nowMs + REQUEST_TIMEOUT_MS_MIN
  try {
    await cluster.callAny(methods.admin.removeController, { id, learnerOnly: true }, deadlineMs)
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
  }
}
