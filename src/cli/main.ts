#!/bin/sh
//usr/bin/env true; exec node --initial-old-space-size=48 --max-semi-space-size=8 "$0" "$@"
// The `weir` executable of a checkout and of the container image. An installed package starts with bin.ts.
//
// The shell executes line 2, while Node treats it as a comment. `env -S` could also pass the flags, but BusyBox does
// not support it. The flags are explained in src/lib/node/flags.ts.

import { runProcess } from './run-process.ts'

await runProcess()
