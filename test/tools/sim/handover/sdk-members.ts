// The SDK clients of a handover seed: a group consumer, and a worker of a queue that is ordered by key.

import { noop } from '../../../../src/lib/base/async.ts'
import { connect } from '../../../../src/client/index.ts'
import type { Weir } from '../../../../src/client/types.ts'
import type { JoinRequest } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { pick } from '../swarm/swarm-plan.ts'
import { GROUP, TOPIC } from './handover-plan.ts'
import type { Handover } from './handover.ts'
import type { Member } from './member.ts'

function connectMember({ brokers, ports }: Member): Promise<Weir> {
  return connect({ bootstrap: brokers.map(({ address }) => address), lazy: true, timeoutMs: 30_000, ports })
}

export async function runConsumer(member: Member): Promise<void> {
  const { handover } = member
  const weir = await connectMember(member)
  const consumer = weir.consumer({
    group: GROUP,
    topics: [TOPIC],
    rebalanceTimeoutMs: handover.plan.timeoutMs,
    onAssigned: () => void (member.hasPartitions = true),
    onCommitError: (error) => member.trace(`fails to commit: ${error.message}`),
    onCoordinatorTimeout: noop
  })
  void member.expectPartitions()
  let isHandling = false
  // Closing during a handler would give its record to another member.
  const closing = member.signaled.then(() => (isHandling ? undefined : consumer.close()))
  for await (const record of consumer) {
    isHandling = true
    await member.apply(record)
    isHandling = false
    if (!member.isLeaving) continue
    await consumer.commit()
    break
  }
  await closing
  await consumer.close()
  await weir.close()
}

/** A consumer takes a new member id only after the coordinator has removed it (H3). */
export function observeConsumerIds(handover: Handover): void {
  const { machines, network } = handover.cluster
  const ids = new Map<string, string>()
  const observe = network.onMessage
  network.onMessage = (host, path, message) => {
    observe?.(host, path, message)
    const id = path === methods.groups.join.path ? (message as JoinRequest).join?.memberId : undefined
    if (id === undefined || machines.has(host)) return
    if ((ids.get(host) ?? id) !== id) handover.complain(`H3: a member is expelled: ${host}`)
    ids.set(host, id)
  }
}

export async function runWorker(member: Member): Promise<void> {
  const { handover, name, random } = member
  const weir = await connectMember(member)
  const worker = weir.worker(
    {
      group: GROUP,
      topics: [TOPIC],
      ordering: 'key',
      concurrency: pick(random, [1, 1, 5]),
      closeTimeoutMs: handover.plan.timeoutMs,
      onWarning: (error) => member.trace(`is warned: ${error.message}`),
      onSettled: ({ error }) => error && member.trace(`fails to settle: ${error.message}`)
    },
    async (job) => {
      await member.apply(job)
      if (job.signal.aborted) handover.complain(`H3: a running job is taken away: ${name}, ${job.signal.reason}`)
    }
  )
  await Promise.race([member.signaled, worker.closed])
  await worker.close()
  await weir.close()
}
