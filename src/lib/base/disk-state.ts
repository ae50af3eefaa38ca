// The states of a broker's disk, as reported in its heartbeats.

export const DiskState = {
  /** Nothing is known to be wrong. This proves nothing, because the disk may be idle. */
  UNTESTED: 0,
  /** Test writes are succeeding, and no recent call was slow. */
  RESPONSIVE: 1,
  /** A call has been pending for log.io.timeout.ms. */
  HUNG: 2,
  /** The disk was hung a short time ago. */
  RECOVERING: 3
} as const

export type DiskState = (typeof DiskState)[keyof typeof DiskState]

/** True if a broker in this state should not be given leaderships or be added to an ISR that is large enough. */
export function isSuspectDisk(state: number | undefined): boolean {
  return state === DiskState.HUNG || state === DiskState.RECOVERING
}
