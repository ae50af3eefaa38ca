// Runs one node as a process: configuration, real ports, signals, HTTP endpoint, exit codes. `NodeProgram` is the part
// that differs between controllers and brokers.

import { ConfigError, loadConfig } from '../config/config.ts'
import type { ConfigOf, KeyTable } from '../config/keys.ts'
import { isLoopback } from '../base/address.ts'
import { noop } from '../base/async.ts'
import { WeirError } from '../base/error-code.ts'
import { startEndpoint, type Endpoint, type Health } from '../observe/endpoint.ts'
import { internalErrorReporter } from '../observe/internal-errors.ts'
import { createLogger, type LogLevel } from '../observe/logger.ts'
import { createMetrics } from '../observe/metrics.ts'
import { reportLostLines, writeError } from '../os/error-output.ts'
import { nodeDisk } from '../os/node-disk.ts'
import { EPHEMERAL_DIR_VARIABLE, onParentGone, PARENT_PIPE_VARIABLE, removeEphemeral } from '../os/parent-pipe.ts'
import { dieWith, EXIT, exit, installCrashPolicy, logWarnings, onSignals, readEnv, setExitCode } from '../os/process.ts'
import { systemClock, systemRandom, systemTimers } from '../os/system.ts'
import { systemTcp } from '../os/tcp.ts'
import { DiskError, NetworkError, type Logger, type Ports, type HttpClient } from '../ports.ts'
import { grpcNetwork } from '../rpc/grpc-network.ts'
import { listenerLimits, type ListenerLimitConfig } from '../rpc/listener-limits.ts'
import { nodeTls, type TlsConfig } from '../rpc/node-tls.ts'
import { watchExpiry } from './certificate-expiry.ts'

/** The keys that every node has. */
interface CommonConfig extends ListenerLimitConfig {
  readonly 'node.id': number
  readonly http: string
  readonly 'log.level': LogLevel
}
type NodeConfig = CommonConfig & TlsConfig

export interface RunningNode {
  readonly address: string
  health(): Health
  /** See `EndpointOptions.faultOf`. */
  readonly authorizeHttpRequest: (client: HttpClient) => Promise<string | undefined>
  /** Hands leadership over, flushes, and closes. */
  close(): Promise<void>
}

export interface NodeProgram<T extends KeyTable> {
  readonly kind: 'controller' | 'broker'
  readonly table: T
  /** `httpAddress` serves /metrics and /health; empty when there is none. */
  start(config: ConfigOf<T>, ports: Ports, httpAddress: string): Promise<RunningNode>
}

/**
 * Runs until SIGTERM, SIGINT or SIGHUP; a second signal cuts the drain short. Exits 2 on faulty configuration, 1 when
 * the node cannot start, 70 on an error it must not survive. A log line says when it listens. With WEIR_PARENT_PIPE in
 * the environment it also ends, as if killed, when its stdin ends, so that it never outlives the test or `weir up` that
 * started it.
 */
export async function runNode<T extends KeyTable>(program: NodeProgram<T>, configFile?: string): Promise<void> {
  const config = readConfig(program, configFile)
  if (config === undefined) return setExitCode(EXIT.usage)
  const common = config as unknown as NodeConfig
  const logger = createLogger({
    level: common['log.level'],
    name: `${program.kind}-${common['node.id']}`,
    destination: { write: writeError }
  })
  installCrashPolicy(logger)
  logWarnings(logger)
  endWithParent(logger)
  const metrics = createMetrics()
  reportLostLines({
    lost: () => {
      metrics.count('weir_log_lines_lost_total')
    },
    recovered: (lines) => {
      logger.error('log lines are missing here: they could not be written', { lines })
    }
  })
  const clock = systemClock()
  const timers = systemTimers()
  const onInternalError = internalErrorReporter({ clock, logger, metrics }, readEnv())
  let node: RunningNode | undefined
  let endpoint: Endpoint | undefined
  let endWatch = noop
  let tls: ReturnType<typeof nodeTls>
  try {
    tls = nodeTls(common, { clock, logger })
    if (tls !== undefined) endWatch = watchExpiry(tls.certificates, { logger, metrics, timers, onInternalError })
    const health = () => node?.health() ?? { ok: false, detail: 'starting' }
    const faultOf = (client: HttpClient) =>
      node?.authorizeHttpRequest(client) ?? Promise.resolve('the node still starts')
    if (common.http !== '') {
      endpoint = await startEndpoint({
        address: common.http,
        metrics,
        health,
        tls: tls?.accept,
        faultOf,
        onInternalError
      })
    }
    node = await program.start(
      config,
      {
        clock,
        timers,
        random: systemRandom(),
        disk: nodeDisk(),
        openKeyValueStore: async (path) => (await import('../os/level-kv.ts')).levelStore(path),
        network: grpcNetwork({
          ...listenerLimits(common, { clock, logger }),
          tls,
          onInternalError
        }),
        tcp: systemTcp(tls?.accept),
        logger,
        metrics,
        die: dieWith(logger),
        onInternalError
      },
      endpoint?.address ?? ''
    )
  } catch (error) {
    endWatch()
    await endpoint?.close()
    refuseToStart(program.kind, error)
    return setExitCode(EXIT.failed)
  }
  const running = node
  onSignals({
    drain: async (signal) => {
      logger.info('stops', { signal })
      endWatch()
      await running.close()
      await endpoint?.close()
      logger.info('stopped')
    },
    now: () => {
      logger.warn('second signal: stops at once')
    }
  })
  // Log this last: a program that waits for the line may send signals at once.
  if (tls?.accept.allowsPlain !== false && !isLoopback(running.address)) {
    logger.warn('everybody who reaches this node may do everything: set tls.mode=required', {
      address: running.address
    })
  }
  logger.info('listens', { address: running.address, http: endpoint?.address ?? '' })
}

function endWithParent(logger: Logger): void {
  const { [PARENT_PIPE_VARIABLE]: pipe, [EPHEMERAL_DIR_VARIABLE]: dir } = readEnv()
  if (pipe === undefined) return
  onParentGone(() => {
    logger.error('the process that started this node is gone: stops at once')
    if (dir !== undefined) removeEphemeral(dir)
    exit(EXIT.failed)
  })
}

function readConfig<T extends KeyTable>(program: NodeProgram<T>, file?: string): ConfigOf<T> | undefined {
  try {
    return loadConfig(program.table, program.kind, { file, env: readEnv() })
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    for (const fault of error.faults) writeError(`${fault}\n`)
    return undefined
  }
}

/** Reports an expected error in one or two lines. Any other one is a bug and is thrown, so that its stack is shown. */
function refuseToStart(kind: string, error: unknown): void {
  const expected = error instanceof WeirError || error instanceof DiskError || error instanceof NetworkError
  if (!expected) throw error
  writeError(`${kind} cannot start: ${error.message}\n`)
  if (error instanceof WeirError && error.hint !== undefined) writeError(`  ${error.hint}\n`)
}

/**
 * The file in `--config FILE`, the only arguments of broker/main.ts and controller/main.ts. Undefined without
 * arguments. Exits 2 on any others.
 */
export function configFileOf(args: readonly string[], program: string): string | undefined {
  if (args.length === 0) return undefined
  const [flag, file] = args
  if (flag === '--config' && file !== undefined && args.length === 2) return file
  writeError(`usage: ${program} [--config FILE]\n`)
  return exit(EXIT.usage)
}
