// Tests that a stored offset, whether committed or pending in a transaction, is tied to a topic id. Also tests that
// pending offsets prevent expiration.

import { expect } from 'chai'

import { OPEN_ACCESS } from '../../../../src/lib/access/authorizer.ts'
import { GroupShard } from '../../../../broker/group/group-shard.ts'
import { recordCodec } from '../../../../broker/group/group-record-codec.ts'
import type { GroupRecord } from '../../../../broker/group/group-records.ts'
import { compileTopicPattern } from '../../../../broker/wiring/topic-pattern.ts'
import { err, errorName, ok, valueOf } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { topic } from '../replica/replica-fixture.ts'
import { failOnInternalError, FakeLogger, noMetrics } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { CoordinatorFixture, SETTINGS } from './coordinator-fixture.ts'

const OLD_ID = '1'.repeat(32)
const NEW_ID = '2'.repeat(32)
const DELETE: MetadataRecord = { kind: 'removeTopic', topicId: OLD_ID }
const RECREATE = [DELETE, ...topic(NEW_ID, 't', [1])]
const PRODUCER = { producerId: 7, producerEpoch: 0 }
const PARTITION = { topic: 't', partition: 0 }

/** A coordinator with an in-memory log. It manages group `g`, which consumes `t-0`. */
class Coordinator {
  readonly time = new FakeTime()
  rejectsWrites = false
  shard!: GroupShard
  /** The log, stored as functions that each replay one record or transaction marker. */
  readonly #log: (() => void)[] = []
  #image: MetadataImage = EMPTY_IMAGE

  constructor() {
    this.load(...topic(OLD_ID, 't', [1]))
  }

  /**
   * Creates a new shard and replays the log into it. The `missed` metadata records are applied first, as if they had
   * arrived while no shard was running.
   */
  load(...missed: readonly MetadataRecord[]): void {
    this.#applyToImage(missed)
    this.shard = new GroupShard(
      {
        partition: 0,
        leaderEpoch: 0,
        clock: this.time,
        timers: this.time,
        random: seededRandom(1),
        logger: new FakeLogger(),
        metrics: noMetrics,
        image: () => this.#image,
        spawn: (task) => {
          task.catch(failOnInternalError)
        },
        awaitReplication: () => Promise.resolve(ok(undefined)),
        readBarrier: () => Promise.resolve(ok(undefined)),
        batchBytesMax: () => Infinity,
        write: (records, producer) => {
          if (this.rejectsWrites) {
            return {
              isAppended: false,
              replication: Promise.resolve(err('COORDINATOR_NOT_AVAILABLE', 'too few replicas'))
            }
          }
          for (const record of records) this.append(record, producer?.producerId)
          return { isAppended: true, replication: Promise.resolve(ok(undefined)) }
        }
      },
      SETTINGS,
      compileTopicPattern,
      OPEN_ACCESS,
      { admit: () => undefined, checkGrowth: () => undefined, isCrowded: () => false }
    )
    for (const replay of this.#log) replay()
    this.shard.start()
  }

  append(record: GroupRecord, producerId?: number): void {
    const { key, value } = recordCodec.encode(record)
    const stored = valueOf(recordCodec.decode(key, value))!
    const offset = this.#log.length
    this.#appendEntry(() => {
      if (producerId === undefined) this.shard.replay(stored, offset)
      else this.shard.replayInTransaction({ producerId, producerEpoch: 0 }, stored, offset)
    })
  }

  endTransaction(isCommitted: boolean): void {
    this.#appendEntry(() => {
      this.shard.endTransaction(PRODUCER.producerId, isCommitted)
    })
  }

  #appendEntry(replay: () => void): void {
    this.#log.push(replay)
    replay()
  }

  /** Applies `records` as one delta. */
  changeMetadata(...records: readonly MetadataRecord[]): void {
    const previous = this.#image
    this.shard.metadataChanged(this.#applyToImage(records), previous, this.#image)
  }

  #applyToImage(records: readonly MetadataRecord[]): MetadataDelta {
    const delta = new MetadataDelta(this.#image)
    for (const record of records) delta.replay(record)
    this.#image = delta.apply(this.#image.offset + 1)
    return delta
  }

  async commit(offset: number, { inTransaction = false, retentionTimeMs = -1 } = {}): Promise<void> {
    const responses = valueOf(
      await this.shard.commit(
        {
          groupId: 'g',
          memberId: '',
          groupInstanceId: null,
          generationIdOrMemberEpoch: -1,
          retentionTimeMs,
          offsets: [{ ...PARTITION, offset, leaderEpoch: -1, metadata: '' }]
        },
        inTransaction ? PRODUCER : undefined
      )
    )
    expect(responses[0]!.fault).to.equal(undefined)
  }

  /**
   * Fetches the stable committed offset. Returns the offset, or the error if there is one. If `partitions` is null, the
   * request covers all partitions of the group.
   */
  async fetch(partitions: readonly (typeof PARTITION)[] | null = [PARTITION]): Promise<number | string | undefined> {
    const [found] = valueOf(
      await this.shard.fetch({
        groupId: 'g',
        memberId: null,
        memberEpoch: -1,
        partitions,
        requireStable: true
      })
    )
    return found?.fault === undefined ? found?.offset : errorName(found.fault.code)
  }
}

const RECREATIONS: Readonly<Record<string, (coordinator: Coordinator) => void>> = {
  'in two metadata deltas': (coordinator) => {
    coordinator.changeMetadata(DELETE)
    coordinator.changeMetadata(...RECREATE.slice(1))
  },
  'in one metadata delta': (coordinator) => {
    coordinator.changeMetadata(...RECREATE)
  },
  'while there is no coordinator': (coordinator) => {
    coordinator.load(...RECREATE)
  },
  'while the coordinator cannot write': (coordinator) => {
    coordinator.rejectsWrites = true
    coordinator.changeMetadata(...RECREATE)
    coordinator.rejectsWrites = false
  }
}

describe('stored offsets', () => {
  for (const [when, recreate] of Object.entries(RECREATIONS)) {
    describe(`of a topic that is re-created ${when}`, () => {
      it('do not include one that was pending in a transaction', async () => {
        const coordinator = new Coordinator()
        await coordinator.commit(5, { inTransaction: true })
        recreate(coordinator)
        expect(await coordinator.fetch(), 'before the marker').to.equal(-1)
        coordinator.endTransaction(true)
        expect([await coordinator.fetch(), await coordinator.fetch(null)]).to.deep.equal([-1, undefined])
        coordinator.load()
        expect(await coordinator.fetch(), 'after a reload').to.equal(-1)
      })

      it('do not include one that was committed with a retention time', async () => {
        const coordinator = new Coordinator()
        await coordinator.commit(5, { retentionTimeMs: 60_000 })
        coordinator.load()
        recreate(coordinator)
        expect(await coordinator.fetch()).to.equal(-1)
      })

      it('do not include one that an earlier release stored without a topic id', async () => {
        const coordinator = new Coordinator()
        coordinator.append({
          kind: 'offset',
          group: 'g',
          ...PARTITION,
          value: {
            offset: 5,
            leaderEpoch: -1,
            metadata: '',
            commitTimestamp: 1,
            expireTimestamp: 2 ** 50,
            topicId: ''
          }
        })
        coordinator.load()
        expect(await coordinator.fetch(), 'after the upgrade').to.equal(5)
        recreate(coordinator)
        expect(await coordinator.fetch()).to.equal(-1)
      })

      it('keep one that is pending for the new topic', async () => {
        const coordinator = new Coordinator()
        await coordinator.commit(5)
        recreate(coordinator)
        await coordinator.commit(1, { inTransaction: true })
        coordinator.load()
        coordinator.endTransaction(true)
        expect(await coordinator.fetch()).to.equal(1)
      })
    })
  }

  it('do not expire while a transaction has one pending for the partition', async () => {
    for (const isCommitted of [true, false]) {
      const coordinator = new Coordinator()
      await coordinator.commit(5)
      await coordinator.time.advance(SETTINGS.offsetsRetentionMs - 1)
      await coordinator.commit(6, { inTransaction: true })
      await coordinator.time.advance(SETTINGS.offsetsCheckIntervalMs)
      coordinator.endTransaction(isCommitted)
      expect(await coordinator.fetch()).to.equal(isCommitted ? 6 : 5)
    }
  })

  it('can be deleted with their group after a reload, even if all of them are pending', async () => {
    const coordinator = new Coordinator()
    await coordinator.commit(5, { inTransaction: true })
    coordinator.load()
    expect(await coordinator.shard.delete('g')).to.equal(undefined)
    coordinator.endTransaction(true)
    expect(await coordinator.fetch()).to.equal(-1)
  })

  it('create a new group if they are committed while its deletion is being replicated', async () => {
    for (const inTransaction of [false, true]) {
      const coordinator = new Coordinator()
      await coordinator.commit(5)
      await Promise.all([coordinator.shard.delete('g'), coordinator.commit(6, { inTransaction })])
      expect(coordinator.shard.groups.get('g')?.state).to.equal('Empty')
      coordinator.endTransaction(true)
      expect(await coordinator.fetch()).to.equal(6)
    }
  })

  it('are unstable during a transaction even when all of them are fetched', async () => {
    const coordinator = new Coordinator()
    await coordinator.commit(5)
    await coordinator.commit(6, { inTransaction: true })
    expect(await coordinator.fetch(null)).to.equal('UNSTABLE_OFFSET_COMMIT')
  })
})

describe('an offset commit that waits for its transaction coordinator', () => {
  it('fails with NOT_COORDINATOR if the group has moved in the meantime', async () => {
    const fixture = await new CoordinatorFixture().start()
    fixture.admission = {
      mustWait: () => true,
      ask: () => fixture.failOver().then(() => undefined),
      run: (_producer, ask, admit) => ask().then(admit)
    }
    const committed = await fixture.groups.commit(
      {
        groupId: 'g',
        memberId: 'm',
        groupInstanceId: null,
        generationIdOrMemberEpoch: 1,
        retentionTimeMs: -1,
        isTxnOffsetCommit: true,
        offsets: [{ ...PARTITION, offset: 5, leaderEpoch: -1, metadata: '' }]
      },
      NODE,
      { ...PRODUCER, transactionalId: 'id', verifyOnly: false }
    )
    fixture.close()
    expect(committed.ok || errorName(committed.fault.code)).to.equal('NOT_COORDINATOR')
  })
})
