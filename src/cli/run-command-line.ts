// Defines the root command and its global options, runs a command line, and reports usage errors.

import { readFileSync } from 'node:fs'

import { Command, CommanderError, Option } from 'commander'

import { parseAddresses, parseDuration, parseFormat } from './parse.ts'
import { errorDocument, EXIT, option, type CommandLine } from './command-run.ts'

/** Adds one command, with its subcommands, to the program. */
export type AddCommand = (program: Command, cli: CommandLine) => void

const BOOTSTRAP = '127.0.0.1:7201,127.0.0.1:7202,127.0.0.1:7203'

/**
 * Runs the command line `args`, which excludes the node and script paths. Resolves with the exit code, or with
 * undefined if the command started a node that keeps running. Rejects only on an unexpected error.
 */
export async function runCli(
  commands: readonly AddCommand[],
  args: readonly string[],
  cli: CommandLine
): Promise<number | undefined> {
  cli.hideSecretsOf(args)
  let written = Promise.resolve()
  const program = commandTree(commands, cli, {
    writeOut: (text) => {
      written = written.then(() => cli.io.out(text))
    },
    writeErr: cli.io.note
  })
  try {
    rejectSchemaVersion(program, args)
    await program.parseAsync(args, { from: 'user' })
  } catch (error) {
    await written
    if (!(error instanceof CommanderError)) throw error
    // Commander also throws after printing --help or --version, with exit code 0.
    if (error.exitCode === 0) return EXIT.success
    if (isJsonRequested(args)) {
      const message = error.code === 'commander.help' ? 'missing command' : error.message.replace(/^error: /, '')
      await cli.io.out(
        `${JSON.stringify({
          error: errorDocument({
            code: 'USAGE',
            message: cli.redact(message),
            hint: 'list commands with `weir --help`'
          })
        })}\n`
      )
    }
    return EXIT.usage
  }
  return cli.exitCode
}

/** `weir schema check … --version 2` would otherwise print Weir's version and succeed without checking anything. */
function rejectSchemaVersion(program: Command, args: readonly string[]): void {
  const at = args.indexOf('--version')
  if (at <= 0 || !/^(-?\d+|latest)$/.test(args[at + 1] ?? '')) return
  if (!args.some((arg) => /^(--(key-)?)?schema(=|$)/.test(arg))) return
  program.error(
    "error: --version prints Weir's version; select a schema version with `schema get SUBJECT VERSION`, " +
      '`schema delete SUBJECT VERSION`, `schema check --against` or `produce --schema-version`'
  )
}

interface CommanderOutput {
  writeOut(text: string): void
  writeErr(text: string): void
}

/** Builds the root command and adds `commands` to it. */
export function commandTree(commands: readonly AddCommand[], cli: CommandLine, output: CommanderOutput): Command {
  const program = rootCommand(output)
  for (const add of commands) add(program, cli)
  return program
}

function rootCommand(output: CommanderOutput): Command {
  return new Command('weir')
    .description('Run and manage Weir, a Kafka-compatible distributed log.')
    .version(packageVersion(), '-V, --version', 'print the version')
    .exitOverride()
    .configureOutput(output)
    .configureHelp({ showGlobalOptions: true, sortSubcommands: false })
    .showHelpAfterError(false)
    .showSuggestionAfterError(true)
    .addOption(
      new Option('--bootstrap <host:port,…>', 'addresses of one or more brokers or controllers')
        .env('WEIR_BOOTSTRAP')
        .argParser(option(parseAddresses))
        .default(parseAddresses(BOOTSTRAP), BOOTSTRAP)
    )
    .addOption(
      new Option('--client <file>', 'client file with addresses and credentials, as created by `weir secure`').env(
        'WEIR_CLIENT'
      )
    )
    .addOption(
      new Option(
        '--timeout <duration>',
        'request timeout, such as 500ms, 5s or 2m; if set, it is also how long to wait for the cluster to start'
      )
        .argParser(option(parseDuration))
        .default(5_000, '5s')
    )
    .addOption(
      new Option('--format <form>', 'output format: text or json').argParser(option(parseFormat)).default('text')
    )
}

function isJsonRequested(args: readonly string[]): boolean {
  return args.some((arg, index) => arg === '--format=json' || (arg === '--format' && args[index + 1] === 'json'))
}

/** Returns the version from the package.json of this package. */
function packageVersion(): string {
  const text = readFileSync(new URL('../../../package.json', import.meta.url), 'utf8')
  return (JSON.parse(text) as { readonly version: string }).version
}
