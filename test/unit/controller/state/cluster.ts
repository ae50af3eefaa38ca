// Applies commands to the metadata of a cluster, as the active controller does, but without Raft.

import { assert } from '../../../../src/lib/base/assert.ts'
import { errorName, ok, type Err, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import {
  EMPTY_IMAGE,
  topicByName,
  type MetadataImage,
  type PartitionImage
} from '../../../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { NEWEST_FEATURE_LEVEL } from '../../../../src/lib/metadata/feature-level.ts'
import {
  handle,
  type Command,
  type CommandOf,
  type NewTopic,
  type ReplyOf
} from '../../../../controller/state/commands.ts'
import type { ClusterState, Goal } from '../../../../controller/planner/cluster-model.ts'
import { planCluster, type ClusterPlan } from '../../../../controller/planner/cluster-plan.ts'
import { NO_FAULTS, type Handicap, type Observations } from '../../../../controller/state/leaders/facts.ts'
import type { ReportedLog } from '../../../../controller/state/leaders/recovery-elections.ts'
import { NO_LIMITS } from '../../../../controller/state/replica-capacity.ts'
import { finish } from '../planner/clusters.ts'

export type CommandOutcome<C extends Command> = Result<ReplyOf<C['kind']>>

/** An intact log with ten records of leader epoch 0. */
export const LOG = {
  condition: 'intact',
  startOffset: 0,
  highWatermark: 0,
  endOffset: 10,
  epochs: [{ epoch: 0, startOffset: 0 }],
  corruptEnd: 0,
  hasTimedOut: false
} as const

export class StateCluster {
  image: MetadataImage = { ...EMPTY_IMAGE, offset: 0 }
  observed: Partial<Observations> = {}
  /** The records of the last command. */
  records: readonly MetadataRecord[] = []
  /** All records so far, grouped by entry, with the metadata offset of each entry. */
  readonly log: { readonly offset: number; readonly records: readonly MetadataRecord[] }[] = []

  constructor(featureLevel = NEWEST_FEATURE_LEVEL) {
    this.run({ kind: 'formCluster', clusterId: 'c', featureLevel })
  }

  /** Executes a command and commits its records. */
  try<C extends Command>(command: C): CommandOutcome<C> {
    const result = handle(this.image, command, undefined, { ...NO_FAULTS, ...this.observed })
    this.records = result.ok ? result.value.records : []
    if (this.records.length > 0) {
      const delta = new MetadataDelta(this.image)
      for (const record of this.records) delta.replay(record)
      this.image = delta.apply(this.image.offset + 1)
      this.log.push({ offset: this.image.offset, records: this.records })
    }
    return result.ok ? ok(result.value.reply) : result
  }

  run<C extends Command>(command: C): ReplyOf<C['kind']> {
    const tried = this.try(command)
    assert(tried.ok, () => `${command.kind}: ${(tried as Err).fault.message}`)
    return tried.value
  }

  // ---- brokers ------------------------------------------------------------------------------------------

  register(id: number, more: Partial<CommandOf<'registerBroker'>> = {}): CommandOutcome<CommandOf<'registerBroker'>> {
    return this.try({ ...registration(id), ...more })
  }

  /** Registers and unfences the given brokers. */
  brokers(...ids: readonly number[]): this {
    for (const id of ids) {
      this.register(id, { incarnationId: `i${this.image.offset}` })
      this.unfence(id)
    }
    return this
  }

  /** Plans the moves off a broker without load reports, and executes the command that applies them. */
  decommission(brokerId: number): CommandOutcome<CommandOf<'decommissionBroker'>> {
    const plan = this.plan({ kind: 'decommission', brokerIds: [brokerId] })
    return plan.ok ? this.try({ kind: 'decommissionBroker', brokerId, moves: plan.value.moves }) : plan
  }

  plan(goal: Goal, { loads = new Map(), limits = NO_LIMITS }: Partial<ClusterState> = {}): Result<ClusterPlan> {
    return finish(planCluster({ image: this.image, loads, limits }, goal, 8))
  }

  /** Makes brokers standbys without the drain and restart that would change their partitions. */
  standbys(...ids: readonly number[]): this {
    const brokers = new Map(this.image.brokers)
    for (const id of ids) brokers.set(id, { ...brokers.get(id)!, intent: 'standby' })
    this.image = { ...this.image, brokers }
    return this
  }

  reconcile(cause: Handicap, observed: Partial<Observations>): number {
    this.observed = observed
    return this.run({ kind: 'reconcileLeaders', cause })
  }

  epoch(id: number): number {
    return this.image.brokers.get(id)!.epoch
  }
  fence(id: number): void {
    this.run({ kind: 'fenceBroker', brokerId: id, brokerEpoch: this.epoch(id) })
  }
  unfence(id: number): void {
    this.run({ kind: 'unfenceBroker', brokerId: id, brokerEpoch: this.epoch(id) })
  }

  // ---- topics -------------------------------------------------------------------------------------------

  create(name: string, more: Partial<NewTopic> = {}, command: Partial<CommandOf<'createTopics'>> = {}) {
    return this.run(creation([{ ...newTopic(name), topicId: `${name}@${this.image.offset}`, ...more }], command))[0]!
  }

  /** Creates topic `t` with one partition on `replicas`, and shrinks its ISR to `isr`. */
  topic(replicas: readonly number[], isr: readonly number[] = replicas): this {
    this.create('t', { assignment: [replicas] })
    if (isr.length < replicas.length) this.setIsr(isr)
    return this
  }

  setIsr(isr: readonly number[]): void {
    const [result] = this.run(this.proposal(isr))
    assert(result!.fault === undefined, () => `ISR ${isr.join()}: ${result!.fault!.message}`)
  }

  /** Returns the command with which the current leader of partition t-0 proposes to commit with `isr` alone. */
  proposal(isr: readonly number[]): CommandOf<'alterPartition'> {
    const { leader, leaderEpoch, partitionEpoch } = this.partition()
    return {
      kind: 'alterPartition',
      brokerId: leader,
      brokerEpoch: this.epoch(leader),
      partitions: [
        {
          topicId: this.topicId(),
          partition: 0,
          leaderEpoch,
          partitionEpoch,
          clearsEligible: true,
          newIsr: isr.map((id) => ({ brokerId: id, brokerEpoch: this.image.brokers.get(id)?.epoch ?? 0 }))
        }
      ]
    }
  }

  /** Returns a current report of broker `brokerId` for partition t-0. */
  report(brokerId: number, more: Partial<ReportedLog> = {}): ReportedLog {
    return { ...LOG, brokerId, brokerEpoch: this.epoch(brokerId), leaderEpoch: this.partition().leaderEpoch, ...more }
  }

  /** Compares the reported logs of partition t-0, and returns its leader. */
  compare(...logs: readonly ReportedLog[]): number {
    this.run({ kind: 'electNewestLogs', partitions: [{ topicId: this.topicId(), partition: 0, logs }] })
    return this.partition().leader
  }

  topicId(name = 't'): string {
    return topicByName(this.image, name)!.id
  }
  partition(name = 't', index = 0): PartitionImage {
    return topicByName(this.image, name)!.partitions[index]!
  }
}

export function registration(id: number): CommandOf<'registerBroker'> {
  return {
    hasState: false,
    topicIds: [],
    kind: 'registerBroker',
    clusterId: 'c',
    brokerId: id,
    incarnationId: `i${id}`,
    address: `h${id}:1`,
    httpAddress: '',
    kafkaAddress: '',
    rack: '',
    directoryId: `d${id}`
  }
}

/** Parses pairs of brokers that cannot reach each other, such as `12 13` for 1–2 and 1–3. */
export function cutsOf(cuts: string): Pick<Observations, 'disconnections'> {
  const disconnections = new Map<number, number[]>()
  for (const pair of cuts.match(/\d\d/g) ?? []) {
    const a = Number(pair[0])
    const b = Number(pair[1])
    disconnections.set(a, [...(disconnections.get(a) ?? []), b]).set(b, [...(disconnections.get(b) ?? []), a])
  }
  return { disconnections }
}

export function newTopic(name: string): NewTopic {
  return { name, topicId: `id-${name}`, partitions: 0, replicationFactor: 0, configs: [], assignment: [] }
}

export function creation(
  topics: readonly NewTopic[],
  more: Partial<CommandOf<'createTopics'>> = {}
): CommandOf<'createTopics'> {
  return {
    kind: 'createTopics',
    topics,
    validateOnly: false,
    defaults: { partitions: 1, replicationFactor: 3 },
    partitionsMax: 100_000,
    seed: 1,
    ...more
  }
}

/** Returns the name of the error in `result`, or an empty string if there is no error. */
export function nameOf(result: Result<unknown> | { readonly fault: Fault | undefined } | undefined): string {
  return result === undefined || !('fault' in result) || result.fault === undefined ? '' : errorName(result.fault.code)
}
