// Records losses of unfinished jobs in the metadata.

import { WeirError } from '../../src/base/error-code.ts'
import type { JobLossReport } from '../../src/metadata/job-loss.ts'
import { NetworkError } from '../../src/ports.ts'

/**
 * Resolves within seconds, with true if the loss is committed. After false, no controller was available or it is too
 * old: keep the jobs or the report, and retry later. A loaded share partition uses `RecordStates.noteLost` instead.
 */
export type RecordJobLoss = (loss: JobLossReport) => Promise<boolean>

/** `send` calls the active controller, and must have a timeout. */
export function createJobLossRecorder(send: (loss: JobLossReport) => Promise<unknown>): RecordJobLoss {
  return async (loss) => {
    try {
      await send(loss)
      return true
    } catch (error) {
      if (error instanceof WeirError || error instanceof NetworkError) return false
      throw error
    }
  }
}
