// Records losses of unfinished jobs in the metadata.

import { WeirError } from '../../../src/lib/base/error-code.ts'
import type { JobLossReport } from '../../../src/lib/metadata/job-loss.ts'
import { NetworkError } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { ControllerLink } from '../../cluster/controller-link.ts'

/**
 * Resolves within seconds, with true if the loss is committed. After false, no controller was available or it is too
 * old: keep the jobs or the report, and retry later. A loaded share partition uses `RecordStates.noteLost` instead.
 */
export type RecordJobLoss = (loss: JobLossReport) => Promise<boolean>

interface RecorderDependencies {
  readonly brokerId: number
  readonly brokerEpoch: () => number
  readonly link: Pick<ControllerLink, 'call'>
}

const TIMEOUT_MS = 2_000

export function createJobLossRecorder({ brokerEpoch, brokerId, link }: RecorderDependencies): RecordJobLoss {
  return async (loss) => {
    try {
      const request = { ...loss, brokerId, brokerEpoch: brokerEpoch() }
      await link.call(methods.brokerLink.recordJobLoss, request, TIMEOUT_MS, { isIdempotent: true })
      return true
    } catch (error) {
      if (error instanceof WeirError || error instanceof NetworkError) return false
      throw error
    }
  }
}
