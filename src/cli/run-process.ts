// Runs the command line as this process.

import * as modules from 'node:module'
import { exit as exitProcess } from 'node:process'

import { whenStderrFlushed } from '../lib/os/error-output.ts'
import { readArguments } from '../lib/os/process.ts'
import { commandsFor } from './command-list.ts'
import { CommandLine } from './command-run.ts'
import { processIo } from './process-io.ts'
import { runCli } from './run-command-line.ts'

export async function runProcess(): Promise<void> {
  // On Node.js 22.8 and later, cache the compiled code of subsequently loaded modules in the temporary directory.
  const { enableCompileCache } = modules as { readonly enableCompileCache?: () => unknown }
  enableCompileCache?.()
  const args = readArguments()
  const code = await runCli(await commandsFor(args), args, new CommandLine(processIo()))
  // `weir broker` and `weir controller` keep running. All other commands exit here, even if they left handles open.
  if (code !== undefined) {
    await whenStderrFlushed()
    exitProcess(code)
  }
}
