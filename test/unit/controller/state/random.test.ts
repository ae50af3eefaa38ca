// Runs random command sequences. Invariants must hold after each command, and every snapshot must match the state
// obtained by replaying the log. A broker that is sent a full image must act as if it had replayed the log.

import { expect } from 'chai'
import { isDeepStrictEqual } from 'node:util'

import { byNumber } from '../../../../src/lib/base/compare.ts'
import { changesBetween, type MetadataChanges } from '../../../../src/lib/metadata/changes.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import { EMPTY_IMAGE, imageHash, recordsOf, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { localChanges } from '../../../../src/lib/metadata/local-changes.ts'
import { decodeRecord, encodeRecord } from '../../../../src/lib/metadata/codec.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import type { Goal } from '../../../../controller/planner/cluster-model.ts'
import type { Command, IsrProposal } from '../../../../controller/state/commands.ts'
import { unfencedIn } from '../../../../controller/state/election.ts'
import { seeded } from '../../../support/numbers.ts'
import { creation, newTopic, registration, StateCluster } from './cluster.ts'

const BROKERS = 5
const STEPS = 200

/** Returns a random command, which may be invalid in the current state. */
function randomCommand(cluster: StateCluster, random: () => number, step: number): Command {
  const below = (bound: number) => Math.floor(random() * bound)
  const brokerId = below(BROKERS)
  const brokerEpoch = random() < 0.95 ? (cluster.image.brokers.get(brokerId)?.epoch ?? 1) : 1
  const topics = [...cluster.image.topics.values()]
  const topic = topics[below(topics.length)]
  const name = random() < 0.8 && topic !== undefined ? topic.name : `t${below(8)}`
  const unclean = String(random() < 0.3)
  const choices: readonly (() => Command)[] = [
    () => ({
      ...registration(brokerId),
      incarnationId: `i${step - below(2)}`,
      rack: `r${brokerId % 2}`,
      directoryId: random() < 0.9 ? `d${brokerId}` : `d${step}`
    }),
    ...Array.from({ length: 4 }, () => () => ({ kind: 'unfenceBroker', brokerId, brokerEpoch }) as const),
    () => ({ kind: 'fenceBroker', brokerId, brokerEpoch, responsive: [0, 1, 2, 3, 4].filter(() => random() < 0.5) }),
    () => ({ kind: 'removeFencedPeers', brokerId }),
    () => ({ kind: random() < 0.3 ? 'drainBroker' : random() < 0.9 ? 'resumeBroker' : 'unregisterBroker', brokerId }),
    () =>
      creation(
        [
          {
            ...newTopic(name),
            topicId: `id${step}`,
            partitions: below(4),
            replicationFactor: below(4),
            configs: [{ key: 'unclean.leader.election.enable', value: unclean }]
          }
        ],
        { seed: step }
      ),
    () => ({ kind: 'deleteTopics', names: random() < 0.3 ? [name] : ['none'] }),
    () => ({ kind: 'addPartitions', topics: [{ name, total: below(8) }], partitionsMax: 40, seed: step }),
    () => ({
      kind: 'alterConfigs',
      validateOnly: false,
      resources: [
        {
          scope: 'topic',
          name,
          set: [{ key: 'unclean.leader.election.enable', value: unclean }],
          unset: []
        }
      ]
    }),
    () => ({
      kind: 'electLeaders',
      partitions: random() < 0.5 ? [] : [{ topic: name, partition: below(4) }],
      unclean: random() < 0.3
    }),
    () => ({ kind: 'rebalanceLeaders', brokers: [0, 1, 2, 3, 4], max: below(5) }),
    () => ({ kind: 'allocateProducerIds', brokerId, brokerEpoch }),
    ...Array.from(
      { length: 2 },
      () => () =>
        ({
          kind: 'movePartitions',
          moves: [
            {
              topic: name,
              partition: below(4),
              replicas: randomOrder(random).slice(0, below(4))
            }
          ]
        }) as const
    ),
    () => ({
      kind: 'decommissionBroker',
      brokerId,
      moves: plannedMoves(cluster, { kind: 'decommission', brokerIds: [brokerId] })
    }),
    () => ({ kind: 'applyPlannedMoves', moves: plannedMoves(cluster, { kind: 'replace', brokerIds: [brokerId] }) }),
    ...Array.from({ length: 6 }, () => () => randomProposal(cluster.image, random))
  ]
  return choices[below(choices.length)]!()
}

/** Shuffles the brokers. A random comparator would make the result depend on the engine's sorting algorithm. */
function randomOrder(random: () => number): number[] {
  const ranks = Array.from({ length: BROKERS }, random)
  return [...ranks.keys()].sort((a, b) => ranks[a]! - ranks[b]!)
}

function plannedMoves(cluster: StateCluster, goal: Goal) {
  const plan = cluster.plan(goal)
  return plan.ok ? plan.value.moves : []
}

/** Proposes a random subset of the replicas as ISR, usually from the current leader. */
function randomProposal(image: MetadataImage, random: () => number): Command {
  const below = (bound: number) => Math.floor(random() * bound)
  const topics = [...image.topics.values()]
  const topic = topics[below(topics.length)]
  if (topic === undefined) return { kind: 'rebalanceLeaders', brokers: [], max: 0 }
  const partition = below(topic.partitions.length)
  const state = topic.partitions[partition]!
  const skew = () => (random() < 0.9 ? 0 : below(3) - 1)
  const proposal: IsrProposal = {
    topicId: topic.id,
    partition,
    leaderEpoch: state.leaderEpoch + skew(),
    partitionEpoch: state.partitionEpoch + skew(),
    newIsr: state.replicas
      .filter((id) => id === state.leader || random() < 0.6)
      .map((id) => ({ brokerId: id, brokerEpoch: image.brokers.get(id)?.epoch ?? 0 }))
  }
  const brokerId = random() < 0.9 ? state.leader : below(BROKERS)
  return {
    kind: 'alterPartition',
    brokerId,
    brokerEpoch: image.brokers.get(brokerId)?.epoch ?? 0,
    partitions: [proposal]
  }
}

function checkState(image: MetadataImage): void {
  for (const topic of image.topics.values()) {
    for (const [index, partition] of topic.partitions.entries()) {
      const { replicas, isr, leader, adding, removing, leaderRecovering } = partition
      const what = `${topic.name}-${index}: replicas ${replicas.join()}, isr ${isr.join()}, leader ${leader}`
      expect(new Set(replicas).size, what).to.equal(replicas.length)
      expect(isr.every((id) => replicas.includes(id)) && new Set(isr).size === isr.length, what).to.equal(true)
      expect(leader === -1 || isr.includes(leader), what).to.equal(true)
      expect(
        [...adding, ...removing].every((id) => replicas.includes(id)),
        what
      ).to.equal(true)
      // After an unclean election, a reassignment cannot complete until the leader has recovered. The leader's first
      // ISR proposal marks the end of its recovery.
      const isThere = !leaderRecovering && replicas.every((id) => isr.includes(id) || removing.includes(id))
      expect(
        isThere && adding.length + removing.length > 0,
        `${what}: a reassignment that could complete is still pending`
      ).to.equal(false)
      // A fenced broker must not lead any partition (M8 in test/tools/sim/INVARIANTS.md).
      expect(leader === -1 || unfencedIn(image)(leader), `${what}: the leader is fenced`).to.equal(true)
      expect(isr.length === 1 || isr.every((id) => image.brokers.has(id)), `${what}: unregistered`).to.equal(true)
    }
  }
}

function checkStep(before: MetadataImage, after: MetadataImage): void {
  for (const [id, topic] of after.topics) {
    for (const [index, next] of topic.partitions.entries()) {
      const old = before.topics.get(id)?.partitions[index]
      if (old === undefined || old === next) continue
      const what = `${topic.name}-${index}: ${JSON.stringify(old)} → ${JSON.stringify(next)}`
      expect(next.partitionEpoch, what).to.equal(old.partitionEpoch + 1)
      expect(next.isr.filter((member) => !old.isr.includes(member)).every(unfencedIn(after)), what).to.equal(true)
      if (!old.replicas.every((replica) => next.replicas.includes(replica))) {
        expect(next.leaderEpoch, `${what}: removing a replica increments the leader epoch`).to.equal(
          old.leaderEpoch + 1
        )
      }
      expect(
        next.leaderEpoch === old.leaderEpoch + 1 ||
          (next.leaderEpoch === old.leaderEpoch && next.leader === old.leader),
        what
      ).to.equal(true)
    }
  }
  for (const [id, broker] of after.brokers) {
    expect(broker.epoch).to.be.at.least(before.brokers.get(id)?.epoch ?? 0)
  }
  expect(after.nextProducerId).to.be.at.least(before.nextProducerId)
}

/** Checks that a fenced broker has left every ISR that has a responsive, unfenced member. */
function checkRemoval(command: Command, image: MetadataImage): void {
  if (command.kind !== 'fenceBroker') return
  const responsive = new Set(command.responsive!.filter(unfencedIn(image)))
  for (const { isr } of [...image.topics.values()].flatMap(({ partitions }) => partitions)) {
    expect(isr.includes(command.brokerId) && isr.some((id) => responsive.has(id)), isr.join()).to.equal(false)
  }
}

/** Like `randomCommand`, but also deletes topics so that they can be undeleted, and undeletes and purges them. */
function randomCommandOrUndeletion(cluster: StateCluster, random: () => number, step: number): Command {
  const choice = random()
  const [live] = cluster.image.topics.values()
  const [deleted] = cluster.image.deletedTopics.values()
  if (choice < 0.03 && live !== undefined) {
    return { kind: 'deleteTopics', names: [live.name], grace: { nowMs: step, graceMs: 500 } }
  }
  if (choice < 0.08 && deleted !== undefined) {
    const { id, name } = deleted.topic
    return { kind: 'undeleteTopic', name, topicId: id, force: false, partitionsMax: 40, seed: step }
  }
  if (choice < 0.09) return { kind: 'purgeExpiredTopics', nowMs: Number.MAX_SAFE_INTEGER }
  return randomCommand(cluster, random, step)
}

/** Returns what brokers do after `changes`, without the entries whose value is the same in both images. */
function effectsOf(changes: MetadataChanges, previous: MetadataImage, next: MetadataImage) {
  const differs = (read: (image: MetadataImage) => unknown) => !isDeepStrictEqual(read(previous), read(next))
  const actionsOf = (brokerId: number) =>
    localChanges(brokerId, changes, previous, next)
      .filter(({ topicId, partition }) => differs(({ topics }) => topics.get(topicId)?.partitions[partition]))
      .map(({ kind, topicId, partition }) => `${kind} ${topicId}-${partition} on ${brokerId}`)
  return {
    actions: [0, 1, 2, 3, 4].flatMap(actionsOf).sort(),
    brokers: [...changes.changedBrokers].filter((id) => differs(({ brokers }) => brokers.get(id))).sort(byNumber),
    configs: [...changes.changedTopicConfigs].filter((id) => differs(({ configs }) => configs.topics.get(id))).sort()
  }
}

describe('the changes between two random images', () => {
  it('have the same effects as the records between them @slow', () => {
    const seen = new Set<string>()
    for (let seed = 1; seed <= 10; seed++) {
      const random = seeded(seed)
      const cluster = new StateCluster().brokers(0, 1, 2, 3, 4)
      const images = [cluster.image]
      for (let step = 1; step <= STEPS; step++) {
        const command = randomCommandOrUndeletion(cluster, random, step)
        if (!cluster.try(command).ok || cluster.records.length === 0) continue
        seen.add(command.kind)
        const next = decodeSnapshot(encodeSnapshot(cluster.image), cluster.image.offset)
        for (const previous of [images.at(-1)!, images[Math.floor(random() * images.length)]!]) {
          const delta = new MetadataDelta(previous)
          const entries = cluster.log.filter(({ offset }) => offset > previous.offset)
          for (const record of entries.flatMap(({ records }) => records)) delta.replay(record)
          const effects = effectsOf(changesBetween(previous, next), previous, next)
          expect(effects, `seed ${seed}, step ${step}`).to.deep.equal(effectsOf(delta, previous, next))
          for (const action of effects.actions) seen.add(action.split(' ')[0]!)
        }
        images.push(next)
      }
    }
    expect([...seen]).to.include.members(['delete', 'stop', 'lead', 'follow', 'update'])
    expect([...seen]).to.include.members(['undeleteTopic', 'purgeExpiredTopics', 'alterConfigs', 'unregisterBroker'])
  })
})

describe('random commands', () => {
  for (let seed = 1; seed <= 30; seed++) {
    it(`keep the metadata consistent (seed ${seed}) @slow`, () => {
      const random = seeded(seed)
      const cluster = new StateCluster().brokers(0, 1, 2, 3, 4)
      cluster.create('first', { partitions: 3 })
      const topicIds = new Set<string>()
      let replay: MetadataImage = { ...EMPTY_IMAGE, offset: 0 }
      let logged = 0
      let effective = 0
      for (let step = 1; step <= STEPS; step++) {
        const before = cluster.image
        const command = randomCommand(cluster, random, step)
        if (cluster.try(command).ok) checkRemoval(command, cluster.image)
        if (cluster.records.length > 0) effective++
        checkState(cluster.image)
        checkStep(before, cluster.image)
        for (const entry of cluster.log.slice(logged)) {
          const delta = new MetadataDelta(replay)
          for (const record of entry.records) delta.replay(decodeRecord(encodeRecord(record)))
          replay = delta.apply(entry.offset)
          for (const record of entry.records) {
            if (record.kind !== 'topic') continue
            expect(topicIds.has(record.topicId), 'topic ids are not reused').to.equal(false)
            topicIds.add(record.topicId)
          }
        }
        logged = cluster.log.length
        // At every offset, replaying the log and loading a snapshot must both reproduce the current image (M4 in
        // test/tools/sim/INVARIANTS.md).
        expect(replay).to.deep.equal(cluster.image)
        const loaded = decodeSnapshot(encodeSnapshot(cluster.image), cluster.image.offset)
        expect(imageHash(loaded)).to.equal(imageHash(cluster.image))
        expect(recordsOf(loaded)).to.deep.equal(recordsOf(cluster.image))
      }
      expect(effective, 'commands that changed something').to.be.greaterThan(STEPS / 8)
    })
  }
})
