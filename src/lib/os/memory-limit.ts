// Determines how much memory this process may use.

import { totalmem } from 'node:os'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'

import { cgroupMemoryLimit } from './cgroup.ts'

/** Returns the lowest limit of the process's cgroup and its ancestors, or the memory of the machine if that is lower. */
export function memoryLimitBytes(): number {
  // Without a limit, Node.js returns undefined, 0 or 2^64, depending on its version.
  return Math.min(process.constrainedMemory() || Infinity, cgroupMemoryLimit(), totalmem())
}

/** Returns the size of the JavaScript heap at which Node.js aborts the process. */
export function heapLimitBytes(): number {
  return getHeapStatistics().heap_size_limit
}

/**
 * Node.js sizes its heap without regard to a parent cgroup, and V8 lets a large heap grow to four times its live size
 * between collections. The heap limit cannot be changed at run time, but that growth can.
 */
export function restrainHeapGrowth(limitBytes: number): void {
  if (heapLimitBytes() > limitBytes) setFlagsFromString('--heap-growing-percent=50')
}
