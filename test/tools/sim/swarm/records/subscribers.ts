// The clients of `Records.Subscribe`: one that resumes from its own offsets, and two in a group, which an SDK consumer
// and a Kafka consumer may share.

import { GroupHistory } from '../../checkers/group-history.ts'
import type { ReaderChecker } from '../../checkers/reader-checker.ts'
import { findGap, GroupCommits, type Offsets } from '../../checkers/subscription-history.ts'
import { SwarmMember } from '../kafka-readers.ts'
import { runSdkMember } from '../sdk-programs.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'
import { runGroupSubscriber } from './group-subscriber.ts'
import { Subscription } from './subscription.ts'
import { ThinClient } from './thin-client.ts'

const GROUP = 'thin'

export async function subscribeAlone(swarm: Swarm): Promise<void> {
  const client = new ThinClient(swarm, 'subscriber')
  const readUncommitted = client.isOnceIn(3)
  const isolation = readUncommitted ? 'read_uncommitted' : 'read_committed'
  // An undeleted topic is read from its start again, so repeats are checked against `positions` instead.
  const reading = swarm.reading(client.name, { isolation, delivery: 'at-least-once' })
  swarm.goals.set(client.name, () => reading.unread(swarm.topics))
  const positions: Offsets = new Map()
  while (!swarm.isStopping) {
    for (const log of positions.keys()) if (log.isDeleted || client.isOnceIn(10)) positions.delete(log)
    const offsets = [...positions].map(([{ identity }, offset]) => ({ ...identity, offset }))
    const untilEnd = client.isOnceIn(5) || undefined
    const subscription = new Subscription(client, { offsets, readUncommitted, untilEnd }, (response) => {
      const { log, nextOffset, records } = response
      const first = records[0]?.offset ?? nextOffset
      if (first < (positions.get(log) ?? 0)) swarm.fail(`W5: a subscription moves back: to ${log.name}@${first}`)
      const gap = findGap(response, positions.get(log))
      if (gap !== undefined) swarm.fail(gap)
      for (const record of records) reading.see(record)
      positions.set(log, nextOffset)
    })
    if (client.isOnceIn(2)) subscription.halfClose()
    while (await subscription.wait());
    const deleted = () => [...positions].filter(([log, offset]) => offset < log.startOffset)
    const end = await subscription.close(({ name }) => name === 'OFFSET_OUT_OF_RANGE' && deleted().length > 0)
    if (end === 'OK' && !untilEnd) swarm.fail('N4: a stream without an end has ended with OK')
    if (end === 'OFFSET_OUT_OF_RANGE') for (const [log] of deleted()) positions.delete(log)
  }
}

export async function subscribeInGroup(swarm: Swarm): Promise<void> {
  const random = swarm.plan.script.randomFor('thin group')
  const hasSdkMember = random.below(3) === 0
  const protocol = pick(random, [undefined, undefined, 'classic', 'consumer'] as const)
  const delivery = 'at-least-once'
  const reading = swarm.reading(`group ${GROUP}`, { isolation: 'read_committed', delivery })
  const commits = new GroupCommits(hasSdkMember || protocol !== undefined, (what) => swarm.fail(what))
  swarm.goals.set(`group ${GROUP}`, () => reading.unread(swarm.topics))
  observeCommits(swarm, reading, commits)
  // A `GroupHistory` is valid only if it sees the requests of all members.
  const history = new GroupHistory(() => undefined)
  await Promise.all([
    ...['subscriber1', 'subscriber2'].map((name) =>
      runGroupSubscriber(new ThinClient(swarm, name), { groupId: GROUP, reading, commits })
    ),
    hasSdkMember ? runSdkMember(swarm, 'thin-sdk', { groupId: GROUP, delivery, reading }) : undefined,
    protocol && new SwarmMember(swarm, 'thin-kafka', { groupId: GROUP, protocol, history, reading }).run()
  ])
}

/** Checks each commit of the group when it reaches a broker. */
function observeCommits(swarm: Swarm, reading: ReaderChecker, commits: GroupCommits): void {
  const { cluster, plan, recorder, world } = swarm
  const observed = new WeakSet<object>()
  const observe = (name: string) => {
    const broker = cluster.machines.get(name)?.broker
    if (broker === undefined || observed.has(broker)) return
    observed.add(broker)
    const commit = broker.groups.commit.bind(broker.groups)
    broker.groups.commit = (request, ...rest) => {
      if (request.groupId !== GROUP) return commit(request, ...rest)
      const confirmations = request.offsets.map(({ offset, partition, topic, topicId }) => {
        const log = recorder.logOf({ topicId: topicId || (cluster.image!.topicIdByName.get(topic) ?? ''), partition })
        if (log === undefined) return undefined
        plan.script.trace(`${name} commit`, `${log.name}@${offset} by ${request.memberId}`)
        const confirm = commits.committing(log, offset)
        reading.reach(log, offset)
        return confirm
      })
      return commit(request, ...rest).then((result) => {
        for (const [at, confirm] of confirmations.entries()) if (result.ok && !result.value[at]!.fault) confirm?.()
        return result
      })
    }
  }
  for (const name of cluster.machines.keys()) observe(name)
  const check = world.onSettled
  world.onSettled = (name) => {
    check?.(name)
    observe(name)
  }
}
