#!/bin/sh
//usr/bin/env true; exec node --initial-old-space-size=48 --max-semi-space-size=8 "$0" "$@"
// The command line, bin `weir`.
//
// The second line is a command for the shell and a comment for Node. `env -S` could pass the flags as well, but busybox
// does not have it. src/node/flags.ts says what they are for.

import * as modules from 'node:module'
import { exit as exitProcess } from 'node:process'

import { whenErrorsTaken } from '../os/error-output.ts'
import { readArguments } from '../os/process.ts'
import { commandsFor } from './command-list.ts'
import { CommandLine } from './command-run.ts'
import { processIo } from './process-io.ts'
import { runCli } from './run-command-line.ts'

// Node.js 22.8 and later keep the compiled code of what is loaded from here on, in the directory for temporary files.
const { enableCompileCache } = modules as { readonly enableCompileCache?: () => unknown }
enableCompileCache?.()
const args = readArguments()
const code = await runCli(await commandsFor(args), args, new CommandLine(processIo()))
// A node keeps running. Every other command ends the process here, even when it left something open.
if (code !== undefined) {
  await whenErrorsTaken()
  exitProcess(code)
}
