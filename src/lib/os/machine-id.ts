// Identifies the machine whose clock this process reads.

import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'

/** Containers share their host's clock and boot id, but not its name. */
export async function readMachineId(): Promise<number> {
  const name = await readFile('/proc/sys/kernel/random/boot_id', 'latin1').catch(() => hostname())
  return createHash('sha256').update(name).digest().readInt32BE()
}
