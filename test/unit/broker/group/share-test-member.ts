// Share group members and partition leaders for tests of the group coordinator.

import { ErrorCode, errorName, valueOf, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { recordsOf } from '../../../../src/lib/records/record.ts'
import type { TopicPartitions } from '../../../../broker/group/group-records.ts'
import type { GroupClient } from '../../../../broker/group/requests.ts'
import {
  decodeDeliveryState,
  encodeDeliveryState,
  stateStartingAt
} from '../../../../broker/group/share/delivery-state.ts'
import type { ShareHeartbeat } from '../../../../broker/group/share/share-requests.ts'
import type { ShareMembershipSettings } from '../../../../broker/group/share/share-settings.ts'
import { syncShareStates } from '../../../../broker/features/queue/share-state-sync.ts'
import { CoordinatorFixture, SHARE_SETTINGS, TestClient } from './coordinator-fixture.ts'

/** Starts a coordinator at feature level 2, with the topic `t` of four partitions. `settings` may be changed later. */
export async function startShareCoordinator(settings: Partial<ShareMembershipSettings> = {}) {
  const fixture = await new CoordinatorFixture({ shareSettingsOf: () => ({ ...SHARE_SETTINGS, ...settings }) }).start()
  fixture.apply([{ kind: 'featureLevel', level: 2 }])
  fixture.setTopic('t', 4)
  return fixture
}

/** Keeps the last record of each key, and removes the tombstones. Returns the number of remaining records. */
export function compactLog(fixture: CoordinatorFixture): number {
  const latest = new Map<string, Uint8Array>()
  for (const { key, value } of fixture.batches.flatMap((batch) => [...recordsOf(batch, 0)])) {
    const text = Buffer.from(key!).toString('latin1')
    latest.delete(text)
    if (value !== null) latest.set(text, buildBatch([{ key, value, headers: [], timestamp: 0 }], {}))
  }
  fixture.batches.splice(0, Infinity, ...latest.values())
  return latest.size
}

export function codeOf(outcome: Result<unknown> | Fault | undefined): string {
  if (outcome === undefined) return 'NONE'
  return errorName('code' in outcome ? outcome.code : outcome.ok ? ErrorCode.NONE : outcome.fault.code)
}

export class ShareTestMember {
  readonly #fixture: CoordinatorFixture
  readonly #id: string
  readonly client: TestClient
  epoch = 0
  assignment: readonly TopicPartitions[] = []

  constructor(fixture: CoordinatorFixture, id: string, protocol: GroupClient['protocol'] = 'kafka') {
    this.#fixture = fixture
    this.#id = id
    this.client = new TestClient(id, protocol)
  }

  /** Sends a heartbeat and discards the response, as if it were lost. */
  send(fields: Partial<ShareHeartbeat> = {}) {
    return this.#fixture.groups.shareHeartbeat(
      {
        groupId: 'g',
        memberId: this.#id,
        memberEpoch: this.epoch,
        rackId: null,
        subscribedTopicNames: null,
        ...fields
      },
      this.client
    )
  }

  /** Sends a heartbeat, applies the response and returns the name of its error code. */
  async heartbeat(fields: Partial<ShareHeartbeat> = {}): Promise<string> {
    const response = await this.send(fields)
    if (response.ok) {
      this.epoch = response.value.memberEpoch
      this.assignment = response.value.assignment ?? this.assignment
    }
    return codeOf(response)
  }

  join(topics: readonly string[] = ['t']): Promise<string> {
    return this.heartbeat({ memberEpoch: 0, subscribedTopicNames: topics })
  }

  leave(): Promise<string> {
    return this.heartbeat({ memberEpoch: -1 })
  }

  partitions(topic = 't'): readonly number[] {
    return this.assignment.find(({ topicId }) => topicId === this.#fixture.topicId(topic))?.partitions ?? []
  }
}

/** The fields of an update that neither writes nor reads pages. */
export const WITHOUT_PAGES = { pages: [], isStaged: false, baseSequence: 0, loadedPages: 0 } as const

/** One copy of the delivery state of the group `g` in partition 0 of the topic `t`. */
export class StateCopy {
  readonly #fixture: CoordinatorFixture
  readonly #identity: { readonly topicId: string; readonly owner: number; readonly leaderEpoch: number }

  constructor(fixture: CoordinatorFixture, owner: number, leaderEpoch = 0) {
    this.#fixture = fixture
    this.#identity = { topicId: fixture.topicId('t'), owner, leaderEpoch }
  }

  /** Returns the stored end offset, 'none' if there is no position, or the name of an error. */
  async open(): Promise<number | string> {
    const { code, state } = await this.send(0, new Uint8Array(0))
    return code !== 'NONE' ? code : state.length === 0 ? 'none' : valueOf(decodeDeliveryState(state)).endOffset
  }

  async write(sequence: number, endOffset: number): Promise<string> {
    return (await this.send(sequence, encodeDeliveryState(stateStartingAt(endOffset, 3)))).code
  }

  async confirm(sequence: number): Promise<string> {
    return (await this.send(sequence, new Uint8Array(0))).code
  }

  async send(sequence: number, state: Uint8Array): Promise<{ code: string; state: Uint8Array }> {
    const partitions = [{ ...WITHOUT_PAGES, ...this.#identity, partition: 0, sequence, state }]
    const response = await syncShareStates(this.#fixture.groups, { group: 'g', partitions }, () => false)
    if (!response.ok) return { code: codeOf(response), state: new Uint8Array(0) }
    const result = response.value.partitions[0]!
    return { code: errorName(result.status?.code ?? ErrorCode.NONE), state: result.state }
  }
}

/** Returns the end offset of each stored position of a group, keyed by `topic-partition`. */
export async function positionsOf(fixture: CoordinatorFixture, groupId = 'g'): Promise<Record<string, number>> {
  const states = valueOf(await fixture.groups.readShareStates(groupId, NODE))
  return Object.fromEntries(
    states.flatMap(({ partition, state, topic }) => (state ? [[`${topic}-${partition}`, state.endOffset]] : []))
  )
}
