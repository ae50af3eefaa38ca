// Tests that partition directories are moved aside if the first metadata image does not assign them to this broker.

import { expect } from 'chai'

import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { start, topic } from './replica-fixture.ts'

const ID = { kept: '1'.repeat(32), moved: '2'.repeat(32), late: '3'.repeat(32) }

describe('replica manager, stray directories', () => {
  it('moves them aside after the first image only', async () => {
    const time = new FakeTime()
    const data = fakeData(time)
    const first = await start(time, data)
    await first.apply(...topic(ID.kept, 'kept', [1], [1, 2]), ...topic(ID.moved, 'moved', [1], [1]))
    expect(await first.dirs()).to.deep.equal(['kept-0', 'kept-1', 'moved-0', 'moved-1'])
    await first.stop()

    const second = await start(time, data)
    // While the broker was down, one partition was reassigned and the topic `gone` was deleted.
    await data.disk.makeDir('/data/gone-0')
    expect((await second.dirs()).length, 'nothing is moved before the first image').to.equal(5)
    await second.apply(...topic(ID.kept, 'kept', [1], [2, 1]), ...topic(ID.moved, 'moved', [2], [1]))
    expect(await second.dirs()).to.deep.equal(['gone-0-stray', 'kept-0', 'kept-1', 'moved-0-stray', 'moved-1'])
    expect(second.replicas.partition(ID.moved, 0)).to.equal(undefined)
    expect(second.replicas.partition(ID.moved, 1)?.role).to.equal('leader')
    await data.disk.makeDir('/data/other-7')
    await second.apply(...topic(ID.late, 'late', [1]))
    expect(await second.dirs()).to.deep.equal([
      'gone-0-stray',
      'kept-0',
      'kept-1',
      'late-0',
      'moved-0-stray',
      'moved-1',
      'other-7'
    ])
    expect(second.faults).to.equal(0)
    await second.stop()
  })

  it("keeps the records of a client topic that was replaced by a coordinator's internal topic", async () => {
    const time = new FakeTime()
    const createFixture = await start(time, fakeData(time))
    const offsets = (id: string) => topic(id, '__consumer_offsets', [1], [1])
    await createFixture.apply(...offsets(ID.moved), ...topic(ID.kept, 'deleted', [1]))
    for (const id of [ID.moved, ID.kept]) {
      const { log } = createFixture.replicas.partition(id, 0)!
      expect(
        log.append(buildBatch([{ key: null, value: new Uint8Array(1), headers: [], timestamp: 0 }]), 0).ok
      ).to.equal(true)
      await time.result(log.flusher.flushNow())
    }
    await createFixture.apply(
      { kind: 'removeTopic', topicId: ID.moved },
      { kind: 'removeTopic', topicId: ID.kept },
      ...offsets(ID.late)
    )
    expect(await createFixture.dirs()).to.deep.equal([
      '__consumer_offsets-0',
      '__consumer_offsets-0-stray',
      '__consumer_offsets-1'
    ])
    expect(createFixture.replicas.partition(ID.late, 0)!.log.logEndOffset).to.equal(0)
    expect(createFixture.faults).to.equal(0)
    await createFixture.stop()
  })

  it('keeps the directory of a log that cannot be opened', async () => {
    const time = new FakeTime()
    const data = fakeData(time)
    const first = await start(time, data)
    await first.apply(...topic(ID.kept, 'kept', [1]))
    await first.stop()
    await data.disk.remove('/data/log-summaries')
    const second = await start(time, data)
    data.disk.failNext('list', /kept-0/, 'EIO')
    await second.apply(...topic(ID.kept, 'kept', [1]))
    expect([await second.dirs(), second.faults]).to.deep.equal([['kept-0'], 1])
    await second.stop()
  })

  it('continues after a disk error', async () => {
    const time = new FakeTime()
    const data = fakeData(time)
    const first = await start(time, data)
    await data.disk.makeDir('/data/gone-0')
    data.disk.failNext('rename', /gone-0/, 'EIO')
    await first.apply(...topic(ID.kept, 'kept', [1]))
    expect(await first.dirs()).to.deep.equal(['gone-0', 'kept-0'])
    expect(first.ports.logger.texts('error')).to.deep.equal(['failed to move stray partition directories aside'])
    expect(first.replicas.partition(ID.kept, 0)?.role).to.equal('leader')
    await first.stop()
  })
})
