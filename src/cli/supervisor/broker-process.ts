// Runs one broker of a supervisor as a child process, and forwards its log.

import type { ChildProcess } from 'node:child_process'
import type { Readable } from 'node:stream'

import { noop } from '../../lib/base/async.ts'
import { variableOf } from '../../lib/config/environment.ts'
import { BROKER_KEYS, type BrokerConfig } from '../../lib/config/keys.ts'
import { staticEntries } from '../../lib/config/resolver.ts'
import { exitStatusOf, signalChild } from '../../lib/os/child-signals.ts'
import { errnoOf } from '../../lib/os/disk-error.ts'
import { writeError } from '../../lib/os/error-output.ts'
import { EXIT, readEnv } from '../../lib/os/process.ts'
import { SUPERVISED_VARIABLE } from '../../lib/os/supervision.ts'
import type { Logger } from '../../lib/ports.ts'
import { spawnNode } from '../local/local-node.ts'
import { LineSplitter } from '../records/lines.ts'
import type { BrokerEvents, BrokerProcess } from './supervisor.ts'

export function spawnBroker(
  config: BrokerConfig,
  processes: number,
  logger: Logger,
  events: BrokerEvents
): BrokerProcess {
  const broker = config['node.id']
  const onError = (error: unknown) => logger.error('failed to start or signal broker', { broker, error: String(error) })
  let child: ChildProcess
  try {
    // Inheriting stdout would put it in blocking mode, and with it stderr, which under systemd is the same socket.
    child = spawnNode('broker', { env: environmentOf(config, processes), outputs: ['pipe', 'pipe', 'ipc'] })
  } catch (error) {
    // Node.js throws some errors, such as ENOMEM, instead of emitting them. They must not stop the other brokers.
    if (errnoOf(error) === undefined) throw error
    onError(error)
    queueMicrotask(() => events.exit(EXIT.failed))
    return { kill: noop }
  }
  for (const output of [child.stdout, child.stderr]) if (output) forwardLines(output, broker)
  child.on('spawn', () => logger.info('started broker', { broker, pid: child.pid ?? -1, dir: config['data.dir'] }))
  child.on('error', onError)
  child.on('message', (notice) => {
    if (notice === 'listening' || notice === 'rejected') events.notice(notice)
  })
  child.on('close', (code, signal) => events.exit(exitStatusOf(code, signal)))
  return { kill: (signal) => signalChild(child, signal) }
}

/** Only whole lines are forwarded, because concurrent writes to a shared pipe can interleave. */
function forwardLines(output: Readable, broker: number): void {
  const decoder = new TextDecoder()
  const lines = new LineSplitter((bytes, start, end) => {
    const line = decoder.decode(bytes.subarray(start, end))
    writeError(line.startsWith('{') ? `${line}\n` : `broker-${broker}: ${line}\n`)
  })
  output.on('data', (chunk: Buffer) => lines.push(chunk))
  output.on('end', () => lines.end())
}

/** All settings are passed as variables, so that a restart is not affected by later edits of the configuration file. */
function environmentOf(config: BrokerConfig, processes: number): Record<string, string | undefined> {
  // `staticEntries` omits a node.id of 0.
  const settings = new Map(staticEntries(BROKER_KEYS, config)).set('node.id', String(config['node.id']))
  return {
    ...readEnv(),
    ...Object.fromEntries(Object.keys(BROKER_KEYS).map((name) => [variableOf(name), settings.get(name)])),
    [SUPERVISED_VARIABLE]: String(processes)
  }
}
