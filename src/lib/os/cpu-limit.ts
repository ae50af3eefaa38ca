// Determines how many cores this process may use. Node.js 20 considers the CPU affinity, but not a cgroup's quota.

import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'

import { tryRead } from './disk-error.ts'

const CGROUPS = '/sys/fs/cgroup'

/** The result is fractional if the quota is. */
export function cpuLimit(): number {
  const quota = cgroupCpuQuota((path) => tryRead(() => readFileSync(path, 'utf8')) ?? '')
  return Math.min(availableParallelism(), quota)
}

/**
 * Returns the lowest quota, in cores, of this process's cgroup and its ancestors, or Infinity if there is none. `read`
 * returns '' for a missing file.
 */
export function cgroupCpuQuota(read: (path: string) => string): number {
  let cores = Infinity
  for (const [, controllers = '', path = ''] of read('/proc/self/cgroup').matchAll(/^\d+:([^:\n]*):(.*)$/gm)) {
    const isVersion2 = controllers === ''
    if (!isVersion2 && !controllers.split(',').includes('cpu')) continue
    for (const names = path.split('/'); names.length > 0; names.pop()) {
      const group = names.join('/')
      const [quota, period] = isVersion2
        ? read(`${CGROUPS}${group}/cpu.max`).split(' ')
        : ['quota', 'period'].map((name) => read(`${CGROUPS}/cpu${group}/cpu.cfs_${name}_us`))
      // An unlimited quota is `max` or -1.
      if (Number(quota) > 0) cores = Math.min(cores, Number(quota) / Number(period))
    }
  }
  return cores
}
