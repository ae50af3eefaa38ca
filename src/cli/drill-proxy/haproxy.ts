// Runs the HAProxy on the PATH as a round-robin gRPC load balancer, with HTTP/2 on both sides, for the `publish` drill.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

import { writeOutputFile } from '../../lib/os/output-file.ts'
import { UPSTREAM_HEADER, withProxyProcess, type ProxyProgram } from './proxy-process.ts'

/** The client and server timeout in Debian's configuration file. */
const IDLE_TIMEOUT_MS = 50_000
const ERROR_FILE = 'unavailable.http'
/** Replaces the HTML error pages, after whose headers grpc-js no longer retries a call. */
const UNAVAILABLE = 'HTTP/1.1 200 OK\r\ncontent-type: application/grpc\r\ngrpc-status: 14\r\ncontent-length: 0\r\n\r\n'

/** True if the PATH has a working HAProxy 2.6 or later. An older one may reject the configuration. */
export function isHaproxyInstalled(): boolean {
  const { status, stdout } = spawnSync('haproxy', ['-v'], { encoding: 'utf8', timeout: 10_000 })
  return status === 0 && /version (?![01]\.|2\.[0-5]\b)\d/.test(stdout)
}

/**
 * Runs HAProxy, with all its files in `dir`, until `use` has finished. It closes a stream that carries no message for
 * `idleTimeoutMs`.
 */
export function withHaproxy<T>(
  dir: string,
  upstreams: readonly string[],
  use: (address: string) => Promise<T>,
  idleTimeoutMs = IDLE_TIMEOUT_MS
): Promise<T> {
  writeOutputFile(join(dir, ERROR_FILE), UNAVAILABLE, { createsDirectory: true, ifExists: 'fail' })
  const program: ProxyProgram = {
    command: 'haproxy',
    configOf: (address) => configOf(address, upstreams, idleTimeoutMs),
    argumentsOf: (configFile) => ['-db', '-f', configFile]
  }
  return withProxyProcess(program, dir, use)
}

/** There are no health checks. With `redispatch 1`, each refused connection moves the call to another broker. */
function configOf(address: string, upstreams: readonly string[], idleTimeoutMs: number): string {
  return `global
  maxconn 256
  nbthread 1
  default-path config
defaults
  mode http
  timeout connect 5s
  timeout client ${idleTimeoutMs}ms
  timeout server ${idleTimeoutMs}ms
listen brokers
  bind ${address} proto h2
  balance roundrobin
  errorfile 502 ${ERROR_FILE}
  errorfile 503 ${ERROR_FILE}
  retries 3
  option redispatch 1
  http-response set-header ${UPSTREAM_HEADER} %si:%sp
${upstreams.map((upstream, index) => `  server broker${index + 1} ${upstream} proto h2\n`).join('')}`
}
