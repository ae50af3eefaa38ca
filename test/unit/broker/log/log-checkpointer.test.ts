// Tests a checkpoint of so many changed logs that it pauses while it collects their records.

import { expect } from 'chai'
import { setImmediate } from 'node:timers/promises'

import { Checkpoints } from '../../../../broker/log/directory/checkpoints.ts'
import type { DataDirectory } from '../../../../broker/log/directory/data-directory.ts'
import type { HostedLog } from '../../../../broker/log/hosted-log.ts'
import { LogCheckpointer } from '../../../../broker/log/log-checkpointer.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { REPLICA_STATE_FILES } from '../../../../src/lib/storage/file-names.ts'
import { decodeReplicaState, EMPTY_RECORD, type ReplicaState } from '../../../../src/lib/storage/replica-state.ts'
import { FakeLogger } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { DIR, diskWithDir } from './samples.ts'

const LOGS = 2_000
const END = 10
const STATE: ReplicaState = {
  sequence: 0,
  identity: { clusterId: 'cluster', nodeId: 1, directoryId: 'directory' },
  cleanEpoch: -1,
  voters: '',
  directoryEpoch: 0,
  verifiedLogs: [],
  records: new Map()
}

/** Starts a checkpoint, and resolves when it first waits for the event loop. */
async function pausedCheckpoint() {
  const time = new FakeTime()
  const disk = await diskWithDir()
  const checkpoints = new Checkpoints({ dir: DIR, disk, logger: new FakeLogger(), timers: time }, STATE, true)
  const checkpointer = new LogCheckpointer({ checkpoints } as DataDirectory, time)
  const logs = Array.from({ length: LOGS }, (_, partition) => {
    const toRecord = (topicId: string) => ({ ...EMPTY_RECORD, topicId, recoveryPoint: hosted.log.flushedOffset })
    const checkpoint = { needsPreparation: false, clearOffset: -1, toRecord, logStartSaved: noop }
    const log = { flushedOffset: END, highWatermark: 0, checkpoint, integrity: {} }
    const hosted = { name: `orders-${partition}`, topicId: 'id', log } as unknown as HostedLog
    return hosted
  })
  for (const hosted of logs) checkpointer.changed(hosted)
  const saved = checkpointer.save()
  // The fake event loop stands still meanwhile.
  await setImmediate()
  const stored = () => (decodeReplicaState(disk.copyOf(`${DIR}/${REPLICA_STATE_FILES[0]}`)) as ReplicaState).records
  return { checkpointer, checkpoints, logs, saved, stored, time }
}

describe('a checkpoint of many logs', () => {
  it('yields to the event loop, and saves every log', async () => {
    const { checkpoints, logs, saved, stored, time } = await pausedCheckpoint()
    expect([...checkpoints.names].length).to.be.within(1, LOGS / 2)
    await time.result(saved)
    expect(stored().size).to.equal(logs.length)
  })

  it('also yields while it encodes the unchanged logs, and saves the records that it started with', async () => {
    const { checkpoints, logs, saved, stored, time } = await pausedCheckpoint()
    await time.result(saved)
    const first = logs[0]!.name
    const last = logs.at(-1)!.name
    const lower = (name: string) => checkpoints.set(name, { ...checkpoints.get(name)!, recoveryPoint: 4 })
    lower(first)
    const written = checkpoints.write()
    await setImmediate()
    expect(checkpoints.isSaved(first)).to.equal(false)
    lower(last)
    await time.result(written)
    expect([first, last].map((name) => stored().get(name)!.recoveryPoint)).to.deep.equal([4, END])
    expect(checkpoints.isSaved(last)).to.equal(false)
  })

  it('makes a truncation wait for a lower recovery point, if the higher one has already been collected', async () => {
    const { checkpointer, logs, saved, stored, time } = await pausedCheckpoint()
    const first = logs[0]!
    Object.assign(first.log, { flushedOffset: 4 })
    checkpointer.changed(first)
    await time.result(Promise.all([checkpointer.lower(first), saved]))
    expect(stored().get(first.name)).to.include({ recoveryPoint: 4 })
  })

  it('keeps a record within the bounds that is set while an earlier one is written', async () => {
    const { checkpoints, logs, saved, time } = await pausedCheckpoint()
    await time.result(saved)
    const { name } = logs[0]!
    const raise = (recoveryPoint: number) => checkpoints.set(name, { ...checkpoints.get(name)!, recoveryPoint })
    raise(20)
    const written = checkpoints.write()
    raise(30)
    await time.result(written)
    expect(checkpoints.boundsOf(name).recoveryPoint).to.equal(30)
  })

  it('saves no record of a log that is removed before its turn', async () => {
    const { checkpointer, logs, saved, stored, time } = await pausedCheckpoint()
    checkpointer.remove(logs.at(-1)!)
    await time.result(saved)
    expect(stored().has(logs.at(-1)!.name)).to.equal(false)
  })
})
