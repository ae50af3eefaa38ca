// The first steps of a node or of a supervisor of brokers: loading the configuration, and setting up the log and the
// crash policy.

import { WeirError } from '../base/error-code.ts'
import { redactText } from '../base/secrets.ts'
import { ConfigError, loadConfig } from '../config/config.ts'
import { ignoredVariables } from '../config/environment.ts'
import type { ConfigOf, KeyTable } from '../config/keys.ts'
import { createLogger, type LogLevel } from '../observe/logger.ts'
import { writeError } from '../os/error-output.ts'
import { EPHEMERAL_DIR_VARIABLE, onParentExit, PARENT_PIPE_VARIABLE, removeEphemeral } from '../os/parent-pipe.ts'
import { EXIT, exit, installCrashPolicy, logWarnings, readEnv } from '../os/process.ts'
import { DiskError, NetworkError, type Logger } from '../ports.ts'

export interface NodeSchema<T extends KeyTable> {
  readonly kind: 'controller' | 'broker'
  readonly table: T
}

/** Prints the errors and returns undefined if the configuration is invalid. `role` names the process in its log. */
export function setUpProcess<T extends KeyTable>(
  schema: NodeSchema<T>,
  configFile: string | undefined,
  role: string = schema.kind
): { readonly config: ConfigOf<T>; readonly logger: Logger } | undefined {
  const ignored = ignoredVariables(readEnv(), [schema.kind])
  const config = readConfig(schema, configFile, ignored)
  if (config === undefined) return undefined
  const logger = createLogger({
    level: config['log.level'] as LogLevel,
    name: `${role}-${Number(config['node.id'])}`,
    destination: { write: writeError }
  })
  installCrashPolicy(logger)
  logWarnings(logger)
  exitWithParent(logger)
  for (const reason of ignored) logger.warn('setting has no effect', { reason })
  return { config, logger }
}

function exitWithParent(logger: Logger): void {
  const { [PARENT_PIPE_VARIABLE]: pipe, [EPHEMERAL_DIR_VARIABLE]: dir } = readEnv()
  if (pipe === undefined) return
  onParentExit(() => {
    logger.error('parent process exited, exiting immediately')
    if (dir !== undefined) removeEphemeral(dir)
    exit(EXIT.failed)
  })
}

/** Adds the overridden settings to `ignored`. After an error it prints them all, since one may be the cause. */
function readConfig<T extends KeyTable>(
  schema: NodeSchema<T>,
  file: string | undefined,
  ignored: string[]
): ConfigOf<T> | undefined {
  try {
    return loadConfig(schema.table, schema.kind, {
      file,
      env: readEnv(),
      onOverride: (reason) => ignored.push(reason)
    })
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    for (const fault of error.faults) writeError(`${fault}\n`)
    for (const reason of ignored) writeError(`warning: ${reason}\n`)
    return undefined
  }
}

/** Prints an expected startup error in one or two lines. Any other error is a bug and is rethrown to show its stack. */
export function reportStartupError(kind: string, error: unknown): void {
  const expected = error instanceof WeirError || error instanceof DiskError || error instanceof NetworkError
  if (!expected) throw error
  writeError(`${kind} cannot start: ${redactText(error.message)}\n`)
  if (error instanceof WeirError && error.hint !== undefined) writeError(`  ${error.hint}\n`)
}
