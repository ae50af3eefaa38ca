// Measures the size and free space of a volume.
//
// statfs(2) reports sizes in units called fragments, but not every Node.js release exposes the fragment size. The block
// size usually equals the fragment size, but on a Docker Desktop mount it is hundreds of times larger. The fragment
// size is therefore derived from the output of df(1).

import * as fs from 'node:fs'
import { resolve } from 'node:path'

import type { DiskSpace } from '../ports.ts'
import { commandOutput } from './command-output.ts'
import { isRefused } from './disk-error.ts'

/**
 * Returns a function for measuring the total and usable space on a directory's volume. The function runs df at most
 * once per directory. If a measurement fails, the error is the same as that of `fs.promises.statfs`.
 */
export function volumeMeter(): (dir: string) => Promise<DiskSpace> {
  const fragmentBytesByDir = new Map<string, number>()
  return async (dir) => {
    const stats = await statVolume(dir)
    if (stats === undefined) return { totalBytes: 0, usableBytes: 0 }
    const unit = stats.frsize || (fragmentBytesByDir.get(dir) ?? (await fragmentBytes(dir, stats)))
    fragmentBytesByDir.set(dir, unit)
    return { totalBytes: unit * stats.blocks, usableBytes: unit * stats.bavail }
  }
}

/** Resolves with undefined if the call is refused. */
async function statVolume(dir: string): Promise<(fs.StatsFs & { readonly frsize?: number }) | undefined> {
  try {
    return await fs.promises.statfs(dir)
  } catch (error) {
    if (isRefused(error)) return undefined
    throw error
  }
}

async function fragmentBytes(dir: string, { blocks, bsize }: fs.StatsFs): Promise<number> {
  if (process.platform === 'win32' || blocks === 0) return bsize
  const output = await commandOutput('df', ['-Pk', resolve(dir)])
  const totalKiB = Number(/ (\d+) +\d+ +-?\d+ +\d+% /.exec(output)?.[1] ?? 0)
  // Round to a power of two, because some volumes change size between the two measurements.
  return totalKiB === 0 ? bsize : 2 ** Math.round(Math.log2((totalKiB * 1024) / blocks))
}
