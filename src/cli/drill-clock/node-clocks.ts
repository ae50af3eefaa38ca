// Sets the clocks of a drill's nodes wrong, through a file that preload.ts reads in each of them.

import { join } from 'node:path'

import { writeOutputFile } from '../../lib/os/output-file.ts'

export const CLOCK_PRELOAD = new URL('./preload.js', import.meta.url)

export function clockErrorFile(nodeDir: string): string {
  return join(nodeDir, 'clock-error-ms')
}

export function setClockError({ dir }: { readonly dir: string }, errorMs: number): void {
  writeOutputFile(clockErrorFile(dir), String(errorMs), { ifExists: 'replace' })
}
