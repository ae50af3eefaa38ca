// Runs the nginx on the PATH as a round-robin gRPC load balancer, for the `publish` drill.

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'

import { weirError } from '../../lib/base/error-code.ts'
import { until } from '../../drill/polling.ts'
import { writeOutputFile } from '../../lib/os/output-file.ts'
import { PortReservations } from '../../lib/os/port-reservations.ts'
import { systemClock, systemTimers } from '../../lib/os/system.ts'
import { LOOPBACK } from '../local/local-hosts.ts'
import { UsageError } from '../parse.ts'

/** The response header that lists the addresses that nginx has tried. The last one has served the call. */
export const UPSTREAM_HEADER = 'x-upstream'

const PID_FILE = 'nginx.pid'
const OUTPUT_CHARS_MAX = 1_000
/** Kills nginx when its stdin closes, so that it does not outlive a drill that is killed. */
const LAUNCHER = 'exec 3<&0; { read -r _ <&3; kill -9 $$; } 2>/dev/null & exec nginx "$@"'

export function checkNginxIsInstalled(): void {
  const { error } = spawnSync('nginx', ['-v'], { timeout: 10_000 })
  if (error === undefined) return
  throw new UsageError(
    `the publish drill needs nginx on the PATH (${error.message})`,
    'install nginx 1.20 or later; Debian and Ubuntu put it in /usr/sbin'
  )
}

/** Runs nginx, with all its files in `dir`, until `use` has finished. */
export async function withNginx<T>(
  dir: string,
  upstreams: readonly string[],
  use: (address: string) => Promise<T>
): Promise<T> {
  const ports = new PortReservations()
  const address = `${LOOPBACK}:${await ports.reserve()}`
  const configFile = join(dir, 'nginx.conf')
  writeOutputFile(configFile, configOf(address, upstreams), { createsDirectory: true, ifExists: 'fail' })
  const child = spawn('/bin/sh', ['-c', LAUNCHER, 'sh', '-p', dir, '-c', configFile, '-e', 'stderr'], {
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
    // nginx writes this file after it has started to listen.
    await until({ clock: systemClock(), timers: systemTimers() }, 'nginx to start', () => {
      if (hasExited) throw weirError('NETWORK_EXCEPTION', `nginx failed to start: ${output.trim()}`)
      return existsSync(join(dir, PID_FILE))
    })
    return await use(address)
  } finally {
    child.stdin.destroy()
    await exited
    await ports.release()
  }
}

/**
 * Without `max_fails=0`, nginx avoids a restarted broker for 10 s, and has no broker left after three kills. Without
 * `error_page`, it reports a failed broker with an HTML page, after whose headers grpc-js no longer retries the call.
 */
function configOf(address: string, upstreams: readonly string[]): string {
  return `daemon off;
master_process off;
pid ${PID_FILE};
lock_file nginx.lock;
error_log stderr;
events {}
http {
  access_log off;
  ${['client_body', 'fastcgi', 'proxy', 'scgi', 'uwsgi'].map((name) => `${name}_temp_path ${name};`).join(' ')}
  upstream brokers {
    ${upstreams.map((upstream) => `server ${upstream} max_fails=0;`).join(' ')}
    keepalive 32;
  }
  server {
    listen ${address} http2;
    client_max_body_size 0;
    location / {
      grpc_pass grpc://brokers;
      add_header ${UPSTREAM_HEADER} $upstream_addr;
      error_page 502 504 = @unavailable;
    }
    location @unavailable {
      default_type application/grpc;
      add_header grpc-status 14;
      return 200;
    }
  }
}
`
}
