// Determines from a broker's settings who can use its console. The broker and `weir doctor` share these rules.

import { isLoopback } from './address.ts'

export const CONSOLE_ACCESS_SETTINGS = [
  'console.mode',
  'console.allowed.hosts',
  'http',
  'kafka.security',
  'sasl.enabled.mechanisms',
  'tls.mode'
] as const
export type ConsoleAccessConfig = Readonly<Record<(typeof CONSOLE_ACCESS_SETTINGS)[number], string>>

export type ConsoleAccess =
  { readonly mode: 'read-write' } | { readonly mode: 'read-only' | 'off'; readonly reason: string }

export function consoleAccess(config: ConsoleAccessConfig): ConsoleAccess {
  const mode = config['console.mode']
  if (mode === 'read-write') return { mode }
  if (mode === 'off' || mode === 'read-only') return { mode, reason: `this broker has console.mode=${mode}` }
  if (config['tls.mode'] === 'required' || isLocal(config)) return { mode: 'read-write' }
  if (config['sasl.enabled.mechanisms'] !== '' || /SASL_|SSL/.test(protocolsOf(config['kafka.security']))) {
    return {
      mode: 'off',
      reason:
        'a Kafka listener authenticates its clients, but the console cannot do so without tls.mode=required; ' +
        'set console.mode to serve it without a login'
    }
  }
  return {
    mode: 'read-only',
    reason:
      'anyone on the network can reach this broker without a login; ' +
      'to allow changes, set tls.mode=required or console.mode=read-write'
  }
}

/** True if other machines can read records through the console without a login. */
export function isConsoleExposed(config: ConsoleAccessConfig): boolean {
  return (
    config.http !== '' && config['tls.mode'] !== 'required' && !isLocal(config) && consoleAccess(config).mode !== 'off'
  )
}

/** True if only this machine can reach the console. An additional host name implies a proxy, which others can reach. */
function isLocal(config: ConsoleAccessConfig): boolean {
  return isLoopback(config.http) && config['console.allowed.hosts'] === ''
}

/** Removes the listener names from the value of kafka.security. */
function protocolsOf(security: string): string {
  return security.replaceAll(/[\w-]*:/g, '')
}
