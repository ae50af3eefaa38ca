// Reports committed records that a partition's leader lacks to the controller. Concurrent reports share one request.

import { WeirError } from '../../src/base/error-code.ts'
import { NetworkError, type Timers } from '../../src/ports.ts'
import type { MissingRecords } from '../../src/rpc/messages.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { ControllerLink } from './controller-link.ts'

const TIMEOUT_MS = 2_000
const REPORTS_PER_REQUEST = 1_000
/** The interval at which a replica repeats a report whose loss has not been recorded. */
export const REPORT_RETRY_MS = 500

/** Resolves with true if the controller has recorded the loss. Each replica has at most one report in progress. */
export type ReportMissingRecords = (report: MissingRecords) => Promise<boolean>

export function createMissingRecordsReporter(deps: {
  readonly brokerId: number
  readonly timers: Timers
  readonly link: ControllerLink
  brokerEpoch(): number
}): ReportMissingRecords {
  let next: { readonly reports: MissingRecords[]; readonly recorded: Promise<readonly boolean[]> } | undefined
  const send = async (reports: readonly MissingRecords[]) => {
    await new Promise<void>((resolve) => {
      deps.timers.soon(resolve)
    })
    if (next?.reports === reports) next = undefined
    try {
      const request = { brokerId: deps.brokerId, brokerEpoch: deps.brokerEpoch(), reports }
      return (await deps.link.call(methods.brokerLink.reportMissingRecords, request, TIMEOUT_MS)).recorded
    } catch (error) {
      if (error instanceof WeirError || error instanceof NetworkError) return []
      throw error
    }
  }
  return async (report) => {
    if (next === undefined || next.reports.length === REPORTS_PER_REQUEST) {
      const reports: MissingRecords[] = []
      next = { reports, recorded: send(reports) }
    }
    const index = next.reports.push(report) - 1
    return (await next.recorded)[index] === true
  }
}
