// Tests the coordinator runtime on virtual time, with a shard that only collects the records it replays.

import { expect } from 'chai'

import type { CoordinatorLog, RecordCodec, Shard, ShardContext } from '../../../../broker/coordinator/shard.ts'
import { CoordinatorRuntime } from '../../../../broker/coordinator/runtime.ts'
import { callShard, callShardAsync } from '../../../../broker/coordinator/shard-calls.ts'
import { err, ErrorCode, errorName, ok, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import { EMPTY_IMAGE } from '../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { CoordinatorFixture } from '../group/coordinator-fixture.ts'
import { FakeLogger, noMetrics } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'

const TIMEOUT_MS = 5_000

const codec: RecordCodec<string> = {
  encode: (record) => ({ key: Buffer.from(record), value: null }),
  decode: (key) => {
    const record = Buffer.from(key).toString()
    return record === 'corrupt' ? err('INVALID_RECORD', 'corrupt') : ok(record === 'unknown' ? undefined : record)
  }
}

function bug(): never {
  throw new Error('bug')
}

class RecordingShard implements Shard<string> {
  readonly context: ShardContext<string>
  readonly replayed: string[] = []
  state = 'new'
  constructor(context: ShardContext<string>) {
    this.context = context
  }
  replay(record: string): void {
    if (record === 'poison') bug()
    this.replayed.push(record)
  }
  start(): void {
    this.state = 'started'
  }
  stop(): void {
    this.state = 'stopped'
  }
  metadataChanged(): void {
    /* This shard does not use metadata. */
  }
  endTransaction(): void {
    /* This shard has no transactions. */
  }
}

/** An in-memory log whose replication and read failures are controlled by the test. */
class TestPartition implements CoordinatorLog {
  readonly index = 0
  readonly leaderEpoch = 1
  logStartOffset = 0
  readonly batches: Uint8Array[] = []
  appendFailure: Result<never> | undefined
  isReadable = true
  mayWait = true
  isStillLeader = true
  readonly batchBytesMax = Infinity
  readonly waiting: ((code: number) => void)[] = []
  lose: () => void = () => {
    /* Replaced by `onLost`. */
  }

  constructor(...batches: readonly (readonly string[])[]) {
    for (const batch of batches) this.batches.push(batchOf(batch))
  }

  get logEndOffset(): number {
    return this.batches.length
  }
  read(offset: number) {
    return Promise.resolve(
      this.isReadable
        ? { bytes: this.batches[offset]!, nextOffset: offset + 1 }
        : { bytes: new Uint8Array(0), nextOffset: offset }
    )
  }
  append(batch: Uint8Array): Result<number> {
    return this.appendFailure ?? ok(this.batches.push(batch))
  }
  awaitReplicas(_endOffset: number, wake: (code: number) => void) {
    if (!this.mayWait) return undefined
    let isWoken = false
    const parked = (code: number) => {
      isWoken = true
      wake(code)
    }
    this.waiting.push(parked)
    return () => {
      if (!isWoken) this.waiting.splice(this.waiting.indexOf(parked), 1)
    }
  }
  confirmLeadership(): Promise<boolean> {
    return Promise.resolve(this.isStillLeader)
  }
  onLost(lost: () => void): void {
    this.lose = lost
  }
}

function batchOf(records: readonly string[]): Uint8Array {
  return buildBatch(records.map((record) => ({ ...codec.encode(record), headers: [], timestamp: 0 })))
}

describe('coordinator runtime', () => {
  let time: FakeTime
  let logger: FakeLogger
  let shards: RecordingShard[]
  let internalErrors: string[]
  let runtime: CoordinatorRuntime<string, RecordingShard>

  beforeEach(() => {
    time = new FakeTime()
    logger = new FakeLogger()
    shards = []
    internalErrors = []
    const { image } = new CoordinatorFixture()
    runtime = new CoordinatorRuntime({
      topic: OFFSETS_TOPIC,
      brokerId: 1,
      codec,
      clock: time,
      timers: time,
      random: seededRandom(1),
      logger,
      metrics: noMetrics,
      writeTimeoutMs: TIMEOUT_MS,
      image: () => image,
      onInternalError: (error) => {
        internalErrors.push((error as Error).message)
      },
      newShard: (context) => {
        shards.push(new RecordingShard(context))
        return shards.at(-1)!
      }
    })
  })
  afterEach(() => {
    runtime.close()
    expect(time.pending).to.equal(0)
    expect(internalErrors).to.deep.equal([])
  })

  async function lead(partition: TestPartition): Promise<RecordingShard> {
    runtime.lead(partition)
    await time.settle()
    return shards.at(-1)!
  }

  const nameOf = ({ code }: Fault) => errorName(code)
  const found = (handle = runtime.find('any')) => callShard(handle, ({ state }) => state, nameOf)

  /** Returns the current state of `response`: `ok`, an error name, or `waiting`. */
  async function stateOf(response: Promise<Result<undefined>>): Promise<string> {
    let state = 'waiting'
    void response.then((result) => {
      state = result.ok ? 'ok' : errorName(result.fault.code)
    })
    await time.settle()
    return state
  }

  describe('when this broker becomes the leader of a partition', () => {
    it('reads less at a time while many partitions are loading', async () => {
      let bytes = 0
      for (let index = 0; index < 50; index++) {
        const read = (_offset: number, maxBytes = Infinity) => {
          bytes += maxBytes
          return Promise.resolve({ bytes: batchOf(['a']), nextOffset: 1 })
        }
        runtime.lead(Object.assign(new TestPartition(['a']), { index, read }))
      }
      await time.settle()
      expect(bytes).to.be.within(4 * 2 ** 20, 16 * 2 ** 20)
    })

    it('replays the log before serving requests', async () => {
      expect(found()).to.equal('COORDINATOR_LOAD_IN_PROGRESS')
      const loading = lead(new TestPartition(['a', 'b'], ['c']))
      expect([found(), runtime.listAll(() => []).ok]).to.deep.equal(['COORDINATOR_LOAD_IN_PROGRESS', false])
      expect((await loading).replayed).to.deep.equal(['a', 'b', 'c'])
      expect([found(), runtime.listAll(() => []).ok]).to.deep.equal(['started', true])
    })

    it('holds requests briefly while loading, then rejects them', async () => {
      const states = async (waiting: ReturnType<typeof runtime.findLoaded>) => found(await time.result(waiting))
      const many = [runtime.findLoaded('any'), runtime.findLoaded('any')]
      await time.settle()
      expect(time.pending, 'waiting requests share one timer').to.equal(1)
      await lead(new TestPartition(['a']))
      expect(await Promise.all(many.map(states))).to.deep.equal(['started', 'started'])
      runtime.close()
      const beganMs = time.monotonicMs()
      expect(await states(runtime.findLoaded('any'))).to.equal('COORDINATOR_LOAD_IN_PROGRESS')
      expect(time.monotonicMs() - beganMs).to.be.within(500, 510)
    })

    it('replays only the last record for each key, in log order', async () => {
      expect((await lead(new TestPartition(['a', 'b', 'a', 'c', 'b']))).replayed).to.deep.equal(['a', 'c', 'b'])
    })

    it('skips and logs corrupt records', async () => {
      const torn = batchOf(['x', 'y'])
      torn.fill(255, torn.length - 4)
      const partition = new TestPartition(['a', 'corrupt', 'unknown', 'b'], ['x'], ['c'])
      partition.batches[1] = torn
      expect((await lead(partition)).replayed).to.include.members(['a', 'b', 'c'])
      expect(logger.lines.filter(({ level }) => level === 'error').map(({ fields }) => fields['offset'])).to.deep.equal(
        [1, 0]
      )
    })

    it('retries until an unreadable log can be read', async () => {
      const partition = new TestPartition(['a'], ['b'])
      partition.isReadable = false
      const shard = await lead(partition)
      await time.advance(10_000)
      expect(found()).to.equal('COORDINATOR_LOAD_IN_PROGRESS')
      expect(logger.texts('error')).to.have.length(1)
      partition.isReadable = true
      await time.advance(1_000)
      expect([found(), ...shard.replayed]).to.deep.equal(['started', 'a', 'b'])
    })

    it('discards the loaded state when it loses leadership', async () => {
      const partition = new TestPartition(['a'])
      runtime.lead(partition)
      partition.lose()
      await time.settle()
      expect(shards[0]!.state).to.equal('new')
      await lead(new TestPartition(['b']))
      expect([found(), ...shards[1]!.replayed]).to.deep.equal(['started', 'b'])
    })
  })

  describe('a write', () => {
    it('is replayed immediately and resolves when it is replicated', async () => {
      const partition = new TestPartition()
      const shard = await lead(partition)
      const { isAppended, replication: written } = shard.context.write(['a', 'b'])
      expect(isAppended).to.equal(true)
      const read = shard.context.readBarrier()
      expect([shard.replayed, partition.batches.length]).to.deep.equal([['a', 'b'], 1])
      expect([await stateOf(written), await stateOf(read)]).to.deep.equal(['waiting', 'waiting'])
      for (const wake of partition.waiting) wake(0)
      expect([await stateOf(written), await stateOf(read)]).to.deep.equal(['ok', 'ok'])
    })

    it('can be awaited later without appending anything', async () => {
      const partition = new TestPartition()
      const { context } = await lead(partition)
      context.write(['a'])
      const replication = context.awaitReplication()
      expect([await stateOf(replication), partition.batches.length]).to.deep.equal(['waiting', 1])
      for (const wake of partition.waiting) wake(0)
      expect(await stateOf(replication)).to.equal('ok')
    })

    it('is not needed to detect that another broker has become the leader', async () => {
      const partition = new TestPartition()
      const shard = await lead(partition)
      partition.isStillLeader = false
      const read = shard.context.readBarrier()
      for (const wake of partition.waiting) wake(0)
      expect(await stateOf(read)).to.equal('NOT_COORDINATOR')
    })

    it('changes nothing when the append is rejected', async () => {
      const partition = new TestPartition()
      const shard = await lead(partition)
      for (const [appendError, expected] of [
        ['NOT_ENOUGH_REPLICAS', 'COORDINATOR_NOT_AVAILABLE'],
        ['NOT_LEADER_OR_FOLLOWER', 'NOT_COORDINATOR'],
        ['RECORD_LIST_TOO_LARGE', 'RECORD_LIST_TOO_LARGE']
      ] as const) {
        partition.appendFailure = err(appendError, 'no')
        const { isAppended, replication } = shard.context.write(['a'])
        expect([isAppended, await stateOf(replication)]).to.deep.equal([false, expected])
      }
      expect(shard.replayed).to.deep.equal([])
    })

    it('fails on a replication timeout, with too many waiting requests, and on a leader change', async () => {
      const partition = new TestPartition()
      const shard = await lead(partition)
      const slow = shard.context.write(['a']).replication
      await time.advance(TIMEOUT_MS)
      expect(await stateOf(slow)).to.equal('COORDINATOR_NOT_AVAILABLE')
      expect(partition.waiting).to.deep.equal([])
      partition.mayWait = false
      expect(await stateOf(shard.context.write(['b']).replication)).to.equal('COORDINATOR_NOT_AVAILABLE')
      partition.mayWait = true
      const lost = shard.context.write(['c']).replication
      partition.lose()
      for (const wake of partition.waiting) wake(ErrorCode.NOT_LEADER_OR_FOLLOWER)
      expect(await stateOf(lost)).to.equal('NOT_COORDINATOR')
      expect(await stateOf(shard.context.write(['d']).replication)).to.equal('NOT_COORDINATOR')
      expect(shard.state).to.equal('stopped')
    })
  })

  it('cancels the timers of a shard when it stops', async () => {
    const partition = new TestPartition()
    const {
      context: { timers }
    } = await lead(partition)
    const fired: string[] = []
    timers.after(10, () => fired.push('after'))
    timers.soon(() => fired.push('soon'))
    partition.lose()
    await time.advance(20)
    expect(fired).to.deep.equal([])
  })

  describe('after an internal error', () => {
    const failures: Readonly<Record<string, (shard: RecordingShard) => unknown>> = {
      'a request': () => {
        expect(callShard(runtime.find('any'), (): string => bug(), nameOf)).to.equal('UNKNOWN_SERVER_ERROR')
      },
      'the awaited part of a request': async () => {
        const response = callShardAsync<RecordingShard, string>(
          runtime.find('any'),
          () => Promise.resolve().then(bug),
          nameOf
        )
        expect(await response).to.equal('UNKNOWN_SERVER_ERROR')
      },
      'a listing': () => {
        expect(runtime.listAll(bug).ok).to.equal(false)
      },
      'a timer': ({ context }) => context.timers.after(0, bug),
      'a deferred callback': ({ context }) => {
        context.timers.soon(bug)
      },
      'a background task': ({ context }) => {
        context.spawn(Promise.resolve().then(bug))
      },
      'a metadata change': (shard) => {
        shard.metadataChanged = bug
        runtime.metadataChanged(new MetadataDelta(EMPTY_IMAGE), EMPTY_IMAGE, EMPTY_IMAGE)
      },
      'a transaction marker': (shard) => {
        shard.endTransaction = bug
        runtime.endTransaction(0, 1, true)
      }
    }
    for (const [source, fail] of Object.entries(failures)) {
      it(`reloads the shard from its log after an error in ${source}`, async () => {
        const failed = await lead(new TestPartition(['a']))
        failed.replayed.push('half a change')
        await fail(failed)
        await time.advance(1)
        expect([failed.state, found()]).to.deep.equal(['stopped', 'COORDINATOR_LOAD_IN_PROGRESS'])
        await time.advance(100)
        expect([found(), shards.at(-1)!.replayed]).to.deep.equal(['started', ['a']])
        expect(internalErrors.splice(0)).to.deep.equal(['bug'])
      })
    }

    it('fails pending requests even if the shard cannot be stopped', async () => {
      const failed = await lead(new TestPartition())
      const waiting = callShardAsync(runtime.find('any'), () => new Promise<string>(() => undefined), nameOf)
      failed.stop = bug
      failed.context.timers.soon(bug)
      expect(await time.result(waiting)).to.equal('NOT_COORDINATOR')
      await time.advance(100)
      expect([shards.length, found()]).to.deep.equal([2, 'started'])
      expect(internalErrors.splice(0)).to.deep.equal(['bug', 'bug'])
    })

    it('never serves a partly replayed log, and backs off to one attempt every 5 to 10 s', async () => {
      await lead(new TestPartition(['a'], ['poison']))
      await time.advance(60_000)
      const attempts = internalErrors.splice(0).length
      expect(attempts).to.be.within(12, 19)
      expect(shards.map(({ state }) => state)).to.deep.equal(new Array(attempts).fill('new'))
      expect(found()).to.equal('COORDINATOR_LOAD_IN_PROGRESS')
    })

    it('does not reload a partition after its leader has changed', async () => {
      const partition = new TestPartition(['poison'])
      await lead(partition)
      partition.lose()
      await time.advance(60_000)
      expect(internalErrors.splice(0)).to.deep.equal(['bug'])
    })

    it('keeps the new shard running when a promise of the old shard rejects late', async () => {
      const { context } = await lead(new TestPartition())
      await lead(new TestPartition())
      context.spawn(Promise.resolve().then(bug))
      await time.advance(1_000)
      expect([shards.length, found(), internalErrors.splice(0)]).to.deep.equal([2, 'started', ['bug']])
    })
  })
})
