// Tests that a follower's copy of the registry saves the replay, and is discarded if it may differ from the log.

import { expect } from 'chai'

import { registryCodec } from '../../../../../broker/features/schema/schema-record-codec.ts'
import {
  POLL_MS,
  RegistryStandby,
  WARM_PARSER_VERSIONS,
  type ReplicaLog
} from '../../../../../broker/features/schema/standby.ts'
import { baseOffset } from '../../../../../src/lib/records/batch.ts'
import { BatchBuilder } from '../../../../../src/lib/records/builder.ts'
import { FakeLogger } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

class FakeLog implements ReplicaLog {
  readonly logStartOffset = 0
  highWatermark = 0
  logEndOffset = 0
  batches: Buffer[] = []
  lowestRead = Infinity

  append(subject: string): void {
    const builder = new BatchBuilder()
    const record = registryCodec.encode({
      kind: 'version',
      subject,
      version: 1,
      id: 1,
      deleted: false,
      registeredMs: 0
    })
    builder.append({ ...record, headers: [], timestamp: 0 })
    const batch = Buffer.from(builder.build({}))
    batch.writeInt32BE(this.logEndOffset++, 4)
    this.batches.push(batch)
  }

  truncate(offset: number): void {
    this.batches = this.batches.filter((batch) => baseOffset(batch) < offset)
    this.logEndOffset = offset
  }

  readonly read: ReplicaLog['read'] = ({ endOffset, offset }) => {
    this.lowestRead = Math.min(this.lowestRead, offset)
    const batches = this.batches.filter((batch) => baseOffset(batch) >= offset && baseOffset(batch) < endOffset)
    return { bytes: Buffer.concat(batches), nextOffset: endOffset }
  }
}

describe("the schema registry's standby", () => {
  let time: FakeTime
  let log: FakeLog
  let standby: RegistryStandby
  let warmed: number
  beforeEach(async () => {
    time = new FakeTime()
    log = new FakeLog()
    warmed = 0
    standby = new RegistryStandby({
      timers: time,
      logger: new FakeLogger(),
      onInternalError: (error) => expect.fail(String(error)),
      log: () => log,
      warmParser: () => warmed++
    })
    for (const subject of ['compacted', 'a', 'b', 'uncommitted']) log.append(subject)
    log.batches.shift()
    log.highWatermark = 3
    standby.setRole('follower')
    await time.advance(2 * POLL_MS)
  })

  function takeOver() {
    standby.setRole('leader')
    return time.result(standby.takeOver())
  }

  it('reads only the end of the log at a failover, and hands its copy over once', async () => {
    log.truncate(3)
    log.append('c')
    log.lowestRead = Infinity
    const { offset, state } = (await takeOver())!
    expect([offset, log.lowestRead, state.subjectsFrom('', 9)]).to.deep.equal([4, 2, ['a', 'b', 'c']])
    expect([await takeOver(), time.pending]).to.deep.equal([undefined, 0])
  })

  for (const [event, change] of Object.entries({
    'committed records are lost': () => log.truncate(2),
    'committed records are replaced': () => {
      log.truncate(2)
      log.append('other')
    },
    'an unread record is compacted': () => {
      log.batches.pop()
      log.append('c')
    },
    'the log is replaced': () => (log = new FakeLog()),
    'the replica is moved away': () => standby.setRole('none')
  })) {
    it(`discards its copy if ${event}`, async () => {
      change()
      expect(await takeOver()).to.equal(undefined)
    })
  }

  it('keeps the parser running only while a large registry changes', async () => {
    for (let index = 0; index < WARM_PARSER_VERSIONS; index++) log.append(`s${index}`)
    log.highWatermark = log.logEndOffset
    await time.advance(5 * POLL_MS)
    expect(warmed).to.equal(1)
  })
})
