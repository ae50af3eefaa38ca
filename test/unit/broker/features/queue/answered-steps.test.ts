// Tests which attempts of a redrive's step run, and which of them count as possible repetitions.

import { expect } from 'chai'

import { AnsweredSteps } from '../../../../../broker/features/queue/admin/answered-steps.ts'
import { NO_PROGRESS } from '../../../../../broker/features/queue/admin/redrive-step.ts'
import { REDRIVES_MAX } from '../../../../../broker/features/queue/dead/redrive-steps.ts'

describe('the answered steps of redrives', () => {
  let steps: AnsweredSteps
  /** `mayBeRepeated` of each attempt that has run. */
  let runs: boolean[]
  const attempt = (sequence: number, { redriveId = 1, isInDoubt = false } = {}) =>
    steps.once(redriveId, sequence, (mayBeRepeated) =>
      Promise.resolve({ ...NO_PROGRESS, ranges: [], redriven: runs.push(mayBeRepeated), isInDoubt })
    )
  beforeEach(async () => {
    steps = new AnsweredSteps()
    runs = []
    await attempt(0)
    runs = []
  })

  it('repeat the last result, and reject an attempt that arrives after the next step', async () => {
    expect([(await attempt(1)).redriven, (await attempt(1)).redriven]).to.deep.equal([1, 1])
    await attempt(2)
    expect(await attempt(1).catch(String)).to.contain('already advanced past this cursor')
    expect(runs).to.deep.equal([false, false])
  })

  it('suspect a repetition after an unknown outcome, an error, or a step of another coordinator', async () => {
    await attempt(1, { isInDoubt: true })
    await attempt(2)
    expect(await steps.once(1, 3, () => Promise.reject(new Error('failed'))).catch(String)).to.contain('failed')
    await attempt(3)
    await attempt(5)
    await attempt(6)
    expect(runs).to.deep.equal([false, true, true, true, false])
  })

  it('forget the redrive that was idle the longest', async () => {
    for (let redriveId = 2; redriveId <= REDRIVES_MAX + 1; redriveId++) await attempt(0, { redriveId })
    await attempt(1, { redriveId: 2 })
    await attempt(1)
    expect(runs.slice(-2)).to.deep.equal([false, true])
  })
})
