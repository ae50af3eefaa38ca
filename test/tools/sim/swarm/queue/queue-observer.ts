// Reports to the checkers of a queue what clients cannot observe: the leaders' locks and clocks, and the moments at which
// a dead letter is appended or an operator's request takes effect.

import type { Partition } from '../../../../../broker/replica/partition.ts'
import type { PartitionId, Shares } from '../../../../../broker/features/queue/share-types.ts'
import { DEAD_JOBS_NAMES } from '../../../../../src/lib/metadata/topic-name.ts'
import { isControl, isTransactional, producerId } from '../../../../../src/lib/records/batch.ts'
import { markerAt, recordsOf } from '../../../../../src/lib/records/record.ts'
import { HoldObserver } from './hold-observer.ts'
import { LockObserver, offsetsIn, type ObservedBroker } from './lock-observer.ts'
import { contentOf, letterHeader } from '../records.ts'
import { DEAD_LETTER_TOPIC, type SwarmQueue } from './swarm-queue.ts'
import type { Swarm } from '../swarm.ts'
import { queuesOf } from '../../features/queue/queues-of.ts'

/** Observes every running broker process, and each later one from the end of its first event. */
export function observeQueue(swarm: Swarm, queue: SwarmQueue): void {
  const { cluster, recorder, world } = swarm
  const storedLocks: ObservedBroker['storedLocks'] = new Map()
  const holds = new HoldObserver(swarm, queue.checkers)
  const observed = new WeakSet<object>()
  const isNew = (target: object) => !observed.has(target) && Boolean(observed.add(target))
  const observe = (name: string) => {
    const node = cluster.machines.get(name)
    if (node?.kind === 'controller') holds.followMetadata()
    if (node?.broker === undefined) return
    if (isNew(node.broker)) observeShares({ swarm, queue, node, broker: node.broker, storedLocks })
    for (const replica of node.broker.replicas.partitions()) {
      const { index: partition, role, topic, topicId } = replica
      const log = recorder.logOf({ topicId, partition })
      if (log !== undefined) holds.observe(node, replica, log)
      if (log !== undefined && role === 'leader') queue.checkers.dueTimes.leaderShows(log, node.time.wallMs)
      const hasLetters = topic === DEAD_LETTER_TOPIC || DEAD_JOBS_NAMES.includes(topic)
      if (hasLetters && isNew(replica.log)) observeLetters(swarm, queue, replica)
    }
  }
  // What another cluster owes follows from the source's history (Q10).
  if (swarm.plan.role === 'source') observeCommits(swarm, queue)
  for (const name of cluster.machines.keys()) observe(name)
  const check = world.onSettled
  world.onSettled = (name) => {
    check?.(name)
    observe(name)
  }
}

function observeCommits({ recorder }: Swarm, { checkers: { ledger } }: SwarmQueue): void {
  recorder.onCommitted = (log, batch) => {
    const producer = isTransactional(batch) ? producerId(batch) : undefined
    for (const record of recordsOf(batch, 0)) {
      if (isControl(batch)) ledger.decided(log, record.offset, producerId(batch), markerAt(batch, 0)!.type)
      else ledger.committed(log, { ...contentOf(record), offset: record.offset }, producer)
    }
  }
}

function observeShares(on: ObservedBroker): void {
  const shares: Shares = queuesOf(on.broker).shares
  const { plan, recorder } = on.swarm
  const { history } = on.queue.checkers
  const open = shares.open.bind(shares)
  const requeue = shares.requeue.bind(shares)
  const redriveOldest = shares.redriveOldest.bind(shares)
  const changeJob = shares.changeJob.bind(shares)
  const trace = (what: string, id: PartitionId, offsets: readonly number[]) =>
    plan.script.trace(`${on.node.name} share`, `${what} ${recorder.logOf(id)?.name} [${offsets.join()}]`)
  const requeued = (id: PartitionId, offsets: readonly number[]) => {
    trace('redrives', id, offsets)
    for (const offset of offsets) history.requeued(recorder.logOf(id)!, offset)
  }
  Object.assign(shares, {
    open: (options) => new LockObserver(on, open(options), options.memberId),
    requeue: (principal, groupId, id, ranges, ...rest) => {
      const report = () => requeued(id, offsetsIn(ranges))
      // The records are requeued at some time during the call.
      report()
      return requeue(principal, groupId, id, ranges, ...rest).finally(report)
    },
    changeJob: async (groupId, id, offset, change, options) => {
      const log = recorder.logOf(id)!
      trace(change, id, [offset])
      if (change === 'retry')
        return changeJob(groupId, id, offset, change, options).finally(on.queue.checkers.retrying(log, offset))
      const confirm = history.canceling(log, offset)
      const previous = await changeJob(groupId, id, offset, change, options)
      if (previous !== undefined) confirm()
      return previous
    },
    redriveOldest: async (groupId, id, ...rest) => {
      const result = await redriveOldest(groupId, id, ...rest)
      if (result.ok) requeued(id, result.value.offsets)
      return result
    }
  } satisfies Partial<Shares>)
}

function observeLetters({ plan, recorder }: Swarm, { checkers }: SwarmQueue, replica: Partition): void {
  const { index: partition, log, topicId } = replica
  const append = log.append.bind(log)
  log.append = (batch, ...rest) => {
    for (const [index, letter] of [...recordsOf(batch, 0)].entries()) {
      const detail = (name: string) => letterHeader(letter, name)
      const source = recorder.logOf({ topicId: detail('topic.id'), partition: Number(detail('partition')) })
      if (source === undefined) continue
      plan.script.trace('dead letter', `${source.name}@${detail('offset')} ${detail('content')}: ${detail('message')}`)
      checkers.ledger.letterAppended(source, Number(detail('offset')), {
        topicId,
        partition,
        offset: log.logEndOffset + index
      })
      checkers.census.letterAppended(source, Number(detail('offset')), detail('content') !== 'deleted')
    }
    return append(batch, ...rest)
  }
}
