// Tells tests whether this machine must support zero-copy reads, without asking the code under test.

import { statfsSync } from 'node:fs'

const EXT4 = 0xef53
const XFS = 0x58465342

export function expectsZeroCopy(dir: string): boolean {
  return process.platform === 'linux' && [EXT4, XFS].includes(statfsSync(dir).type)
}
