// Runs a command line: the root command with the global options, and the reporting of usage errors.

import { readFileSync } from 'node:fs'

import { Command, CommanderError, Option } from 'commander'

import { parseAddresses, parseDuration, parseFormat } from './parse.ts'
import { errorDocument, EXIT, option, type CommandLine } from './command-run.ts'

/** Adds one command, with its subcommands, to the program. */
export type AddCommand = (program: Command, cli: CommandLine) => void

const BOOTSTRAP = '127.0.0.1:7201,127.0.0.1:7202,127.0.0.1:7203'

/**
 * Runs `args` (without node and script). Resolves with the exit code, or with undefined when a node is left running.
 * Rejects on a bug only.
 */
export async function runCli(
  commands: readonly AddCommand[],
  args: readonly string[],
  cli: CommandLine
): Promise<number | undefined> {
  let written = Promise.resolve()
  const program = commandTree(commands, cli, {
    writeOut: (text) => {
      written = written.then(() => cli.io.out(text))
    },
    writeErr: cli.io.note
  })
  try {
    await program.parseAsync(args, { from: 'user' })
  } catch (error) {
    await written
    if (!(error instanceof CommanderError)) throw error
    // Help and version that were asked for are no errors.
    if (error.exitCode === 0) return EXIT.done
    if (wantsJson(args)) {
      const message = error.code === 'commander.help' ? 'a verb is missing' : error.message.replace(/^error: /, '')
      await cli.io.out(
        `${JSON.stringify({
          error: errorDocument({ code: 'USAGE', message, hint: '`weir --help` shows every verb' })
        })}\n`
      )
    }
    return EXIT.usage
  }
  return cli.exitCode
}

interface Output {
  writeOut(text: string): void
  writeErr(text: string): void
}

/** The root command with every other one below it. */
export function commandTree(commands: readonly AddCommand[], cli: CommandLine, output: Output): Command {
  const program = rootCommand(output)
  for (const add of commands) add(program, cli)
  return program
}

function rootCommand(output: Output): Command {
  return new Command('weir')
    .description('A distributed log: topics, records, nodes.')
    .version(packageVersion(), '-V, --version', 'print the version')
    .exitOverride()
    .configureOutput(output)
    .configureHelp({ showGlobalOptions: true, sortSubcommands: false })
    .showHelpAfterError(false)
    .showSuggestionAfterError(true)
    .addOption(
      new Option('--bootstrap <host:port,…>', 'any brokers or controllers')
        .env('WEIR_BOOTSTRAP')
        .argParser(option(parseAddresses))
        .default(parseAddresses(BOOTSTRAP), BOOTSTRAP)
    )
    .addOption(
      new Option('--client <file>', 'addresses and certificate of this client, as `weir secure init` writes them').env(
        'WEIR_CLIENT'
      )
    )
    .addOption(
      new Option(
        '--timeout <duration>',
        'how long to wait for an answer, like 500ms, 5s or 2m; when given, also for a cluster that still starts'
      )
        .argParser(option(parseDuration))
        .default(5_000, '5s')
    )
    .addOption(
      new Option('--format <form>', 'text for people, json for programs').argParser(option(parseFormat)).default('text')
    )
}

function wantsJson(args: readonly string[]): boolean {
  return args.some((arg, index) => arg === '--format=json' || (arg === '--format' && args[index + 1] === 'json'))
}

/** Version in the package.json above the compiled files. */
function packageVersion(): string {
  const text = readFileSync(new URL('../../../package.json', import.meta.url), 'utf8')
  return (JSON.parse(text) as { readonly version: string }).version
}
