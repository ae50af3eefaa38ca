// Runs the nginx on the PATH as a round-robin gRPC load balancer, for the `publish` drill.

import { spawnSync } from 'node:child_process'

import { UsageError } from '../parse.ts'
import { UPSTREAM_HEADER, withProxyProcess, type ProxyProgram } from './proxy-process.ts'

export function checkNginxIsInstalled(): void {
  const { error } = spawnSync('nginx', ['-v'], { timeout: 10_000 })
  if (error === undefined) return
  throw new UsageError(
    `the publish drill needs nginx on the PATH (${error.message})`,
    'install nginx 1.20 or later; Debian and Ubuntu put it in /usr/sbin'
  )
}

/** Runs nginx, with all its files in `dir`, until `use` has finished. */
export function withNginx<T>(
  dir: string,
  upstreams: readonly string[],
  use: (address: string) => Promise<T>
): Promise<T> {
  const program: ProxyProgram = {
    command: 'nginx',
    configOf: (address) => configOf(address, upstreams),
    argumentsOf: (configFile) => ['-p', dir, '-c', configFile, '-e', 'stderr']
  }
  return withProxyProcess(program, dir, use)
}

/**
 * Without `max_fails=0`, nginx avoids a restarted broker for 10 s, and has no broker left after three kills. Without
 * `error_page`, it reports a failed broker with an HTML page, after whose headers grpc-js no longer retries the call.
 */
function configOf(address: string, upstreams: readonly string[]): string {
  return `daemon off;
master_process off;
pid nginx.pid;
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
