// Tests when a redrive reads the dead-letter topic, with a fake coordinator and fake leaders.

import { expect } from 'chai'

import { LetterScan } from '../../../../../broker/features/queue/admin/letter-scan.ts'
import type { RedriveDependencies } from '../../../../../broker/features/queue/admin/redrive-step.ts'
import { RedrivePositions, type RedrivePosition } from '../../../../../broker/group/share/redrive-position.ts'
import type { SharePartitionState } from '../../../../../broker/group/share/share-requests.ts'
import { ok } from '../../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { okStatus } from '../../../../../src/lib/rpc/status-codec.ts'

const TOPIC = { name: 'letters', id: 'id', partitionCount: 1 }
const STEP = { limit: 2, redriveId: 7, waitsIfInDoubt: true, mayBeRepeated: true }

describe('a scan of dead letters', () => {
  let positions: RedrivePositions
  /** The letter topic is empty, and both starts and ends here. */
  let logOffset: number
  beforeEach(() => {
    positions = new RedrivePositions()
    logOffset = 0
  })

  const store = (group: string, topicId: string, partition: number, value: RedrivePosition) =>
    positions.replay({ kind: 'shareRedrive', group, topicId, partition, value })
  const scan = (deadLetters: number) => {
    const deps = {
      image: () => ({ featureLevel: 5 }),
      groups: { redrivePositions: () => ok(positions), storeRedrivePosition: store },
      brokerCalls: {
        callLeaders: (_method: unknown, items: unknown[]) =>
          Promise.resolve(items.map(() => ({ status: okStatus, offset: logOffset })))
      }
    } as unknown as RedriveDependencies
    const partitions = [{ topic: 't', topicId: 't', partition: 0, state: { deadLetters } } as SharePartitionState]
    return new LetterScan(deps, { groupId: 'q', partitions }, TOPIC, { principal: NODE, timeoutMs: 1_000 })
  }

  it('repeats a step that has sent back the last letters, even if an earlier scan has completed', async () => {
    expect(await scan(1).begin(true)).to.deep.equal([])
    logOffset = 5
    expect(await scan(0).begin(true)).to.deep.equal([])
    const ranges = await scan(2).begin(true)
    expect(await scan(0).advance({ ...STEP, ranges, mayBeRepeated: false })).to.include({ expiredOffsets: 0 })
    expect(await scan(0).advance({ ...STEP, ranges })).to.include({ expiredOffsets: 5 })
  })

  it('repeats the result of the last step, and rejects an older cursor', async () => {
    const steps = [{ redriveId: STEP.redriveId, step: 1, redriven: 2, expiredOffsets: 0, skipped: [] }]
    store('q', TOPIC.id, 0, { offset: 4, handled: [], steps })
    const advance = (step: number) =>
      scan(1).advance({ ...STEP, ranges: [{ partition: 0, offset: 0, endOffset: 9, steps: step }] })
    expect(await advance(1)).to.include({ redriven: 2 })
    const { redriven, status } = await advance(0)
    expect([redriven, status?.name]).to.deep.equal([0, 'INVALID_REQUEST'])
  })
})
