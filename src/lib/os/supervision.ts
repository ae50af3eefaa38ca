// The broker's side of its link to the supervisor of `weir broker --processes`.

import { noop } from '../base/async.ts'

/** The supervisor sets this variable to the number of brokers that it runs. */
export const SUPERVISED_VARIABLE = 'WEIR_SUPERVISED_PROCESSES'

/** `rejected` means that the controller has permanently rejected the broker, which is about to exit. */
export type SupervisorNotice = 'listening' | 'rejected'

/** Returns the number of brokers on this host, or undefined if this process has no supervisor. */
export function supervisedProcesses(): number | undefined {
  const count = Number(process.env[SUPERVISED_VARIABLE])
  return process.send !== undefined && count >= 1 ? count : undefined
}

/** Does nothing if this process has no supervisor. */
export function notifySupervisor(notice: SupervisorNotice): void {
  if (supervisedProcesses() !== undefined) process.send?.(notice, undefined, {}, noop)
}
