// Runs a third-party gRPC load balancer on loopback, for the `publish` drill.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'

import { weirError } from '../../lib/base/error-code.ts'
import { until } from '../../drill/polling.ts'
import { writeOutputFile } from '../../lib/os/output-file.ts'
import { PortReservations } from '../../lib/os/port-reservations.ts'
import { systemClock, systemTimers } from '../../lib/os/system.ts'
import { LOOPBACK } from '../local/local-hosts.ts'
import { diagnoseUnreachable } from '../local/port-probes.ts'

/** The response header that lists the addresses that the proxy has tried. The last one has served the call. */
export const UPSTREAM_HEADER = 'x-upstream'

const OUTPUT_CHARS_MAX = 1_000
/** Kills the proxy when its stdin closes, so that it does not outlive a drill that is killed. */
const LAUNCHER = 'exec 3<&0; { read -r _ <&3; kill -9 $$; } 2>/dev/null & exec "$@"'

export interface ProxyProgram {
  /** The name of the program on the PATH. It must stay in the foreground, as one process. */
  readonly command: string
  configOf(address: string): string
  argumentsOf(configFile: string): readonly string[]
}

/** Runs the proxy, with its configuration file in `dir`, until `use` has finished. */
export async function withProxyProcess<T>(
  program: ProxyProgram,
  dir: string,
  use: (address: string) => Promise<T>
): Promise<T> {
  const { command } = program
  const ports = new PortReservations()
  const address = `${LOOPBACK}:${await ports.reserve()}`
  const configFile = join(dir, `${command}.conf`)
  writeOutputFile(configFile, program.configOf(address), { createsDirectory: true, ifExists: 'fail' })
  const child = spawn('/bin/sh', ['-c', LAUNCHER, 'sh', command, ...program.argumentsOf(configFile)], {
    stdio: ['pipe', 'ignore', 'pipe']
  })
  let output = ''
  child.stderr.on('data', (bytes: Buffer) => {
    output = (output + bytes.toString()).slice(-OUTPUT_CHARS_MAX)
  })
  let hasExited = false
  const exited = once(child, 'close').then(() => {
    hasExited = true
  })
  try {
    await until({ clock: systemClock(), timers: systemTimers() }, `${command} to start`, async () => {
      if (hasExited) throw weirError('NETWORK_EXCEPTION', `${command} failed to start: ${output.trim()}`)
      return (await diagnoseUnreachable([address])) === undefined
    })
    return await use(address)
  } finally {
    child.stdin.destroy()
    await exited
    await ports.release()
  }
}
