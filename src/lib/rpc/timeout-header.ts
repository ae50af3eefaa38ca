// Rewrites the `grpc-timeout` headers that grpc-js misreads. It truncates milliseconds to 32 bits, so that a deadline in
// 30 days expires at once, and ignores all but the last eight digits, although its own client can send nine.

import type { IncomingHttpHeaders } from 'node:http2'

const HEADER = 'grpc-timeout'
const UNIT_MS: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 }
const VALUE_MAX = 99_999_999
/** About 23 days, which a timer can still represent. */
const TIMEOUT_MS_MAX = 2_000_000_000

/** A longer timeout is shortened for a unary call, and removed from a stream, which may really last that long. */
export function normalizeTimeout(headers: IncomingHttpHeaders, isUnary: boolean): void {
  const match = /^(\d+)([HMSmun])$/.exec(String(headers[HEADER]))
  if (match === null) return
  const value = Number(match[1])
  const ms = Math.ceil(value * UNIT_MS[match[2]!]!)
  if (ms > TIMEOUT_MS_MAX && !isUnary) delete headers[HEADER]
  else if (ms > VALUE_MAX) headers[HEADER] = `${Math.ceil(Math.min(ms, TIMEOUT_MS_MAX) / 1_000)}S`
  else if (value > VALUE_MAX) headers[HEADER] = `${ms}m`
}
