// Reads the limits of this process's cgroup and of its ancestors, in version 1 or 2. Node.js considers at most the
// process's own cgroup, whereas a systemd slice or a Kubernetes pod sets its limit further up.

import { readFileSync } from 'node:fs'

import { tryRead } from './disk-error.ts'

const CGROUPS = '/sys/fs/cgroup'

/** Returns the content of a file, or '' if it cannot be read. */
export type ReadFile = (path: string) => string

const readFile: ReadFile = (path) => tryRead(() => readFileSync(path, 'utf8')) ?? ''

/** Returns the lowest quota in cores, or Infinity if there is none. */
export function cgroupCpuQuota(read = readFile): number {
  return lowestLimit('cpu', read, (dir, isVersion2) => {
    const [quota, period] = isVersion2
      ? read(`${dir}/cpu.max`).split(' ')
      : ['quota', 'period'].map((name) => read(`${dir}/cpu.cfs_${name}_us`))
    return [Number(quota) / Number(period)]
  })
}

/** Returns the lowest limit in bytes. Without one, the result is Infinity or, in version 1, nearly 2^63. */
export function cgroupMemoryLimit(read = readFile): number {
  return lowestLimit('memory', read, (dir, isVersion2) => {
    if (isVersion2) return ['max', 'high'].map((name) => Number(read(`${dir}/memory.${name}`)))
    // The second value also covers the ancestors that a container cannot see.
    const inherited = /^hierarchical_memory_limit (\d+)$/m.exec(read(`${dir}/memory.stat`))?.[1]
    return [Number(read(`${dir}/memory.limit_in_bytes`)), Number(inherited)]
  })
}

/** A missing file, `max` and -1 all result in a value that is not positive, which `limitsOf` may return. */
function lowestLimit(
  controller: string,
  read: ReadFile,
  limitsOf: (dir: string, isVersion2: boolean) => readonly number[]
): number {
  let lowest = Infinity
  for (const [, controllers = '', path = ''] of read('/proc/self/cgroup').matchAll(/^\d+:([^:\n]*):(.*)$/gm)) {
    const isVersion2 = controllers === ''
    if (!isVersion2 && !controllers.split(',').includes(controller)) continue
    const root = isVersion2 ? CGROUPS : `${CGROUPS}/${controller}`
    for (const names = path.split('/'); names.length > 0; names.pop())
      lowest = Math.min(lowest, ...limitsOf(root + names.join('/'), isVersion2).filter((limit) => limit > 0))
  }
  return lowest
}
