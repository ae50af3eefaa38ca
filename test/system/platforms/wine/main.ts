// Runs under Wine, and starts a program in a console of its own. Node.js for Windows cannot open Unix descriptors as
// its standard streams, so the program gets Windows pipes, whose output this launcher copies.

import { spawn } from 'node:child_process'
import { existsSync, rmSync, writeSync } from 'node:fs'
import { createRequire } from 'node:module'

export interface Launch {
  /** A command line for cmd.exe, or the arguments of node.exe. */
  readonly command: string | readonly string[]
  readonly input: string
  /** When this file appears, Ctrl-C is sent to the program's console. */
  readonly eventFile: string
  readonly koffi: string
}

interface Koffi {
  load(library: string): { func(declaration: string): (...args: readonly number[]) => number }
}

const CTRL_C_EVENT = 0
const POLL_MS = 50
const { command, eventFile, input, koffi } = JSON.parse(process.env['LAUNCH']!) as Launch

/** Does what a terminal does for Ctrl-C: every process that is attached to the console gets the event. */
function sendCtrlC(pid: number): void {
  const kernel = (createRequire(import.meta.url)(koffi) as Koffi).load('kernel32.dll')
  kernel.func('int FreeConsole()')()
  const isSent =
    kernel.func('int AttachConsole(uint32 pid)')(pid) &&
    kernel.func('int GenerateConsoleCtrlEvent(uint32 event, uint32 group)')(CTRL_C_EVENT, 0)
  kernel.func('int FreeConsole()')()
  if (!isSent) throw new Error(`failed to send Ctrl-C to process ${pid}`)
}

const child =
  typeof command === 'string'
    ? spawn(command, { shell: true, windowsHide: true })
    : spawn(process.execPath, command, { windowsHide: true })
child.stdin.end(input)
child.stdout.on('data', (bytes: Buffer) => writeSync(1, bytes))
child.stderr.on('data', (bytes: Buffer) => writeSync(2, bytes))
// Only the lowest byte of an exit code survives on Unix.
child.on('close', (code) => process.exit(Math.min(code ?? 255, 255)))
process.on('SIGINT', () => {
  // The launcher receives the event too.
})
setInterval(() => {
  if (!existsSync(eventFile)) return
  rmSync(eventFile)
  sendCtrlC(child.pid!)
}, POLL_MS)
