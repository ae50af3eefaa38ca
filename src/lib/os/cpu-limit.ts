// Determines how many cores this process may use. Node.js 20 considers the CPU affinity, but not a cgroup's quota.

import { availableParallelism } from 'node:os'

import { cgroupCpuQuota } from './cgroup.ts'

/** The result is fractional if the quota is. */
export function cpuLimit(): number {
  return Math.min(availableParallelism(), cgroupCpuQuota())
}
