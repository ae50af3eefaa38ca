// Skips a test that needs something that Linux has and macOS lacks, and prints the reason.

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { createServer } from 'node:net'

/** Linux routes all of 127.0.0.0/8 to the loopback interface, but macOS only 127.0.0.1. */
export async function requireLoopbackAddress(context: Mocha.Context, host: string): Promise<void> {
  const canListen = await new Promise<boolean>((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen(0, host, () => server.close(() => resolve(true)))
  })
  if (!canListen) skip(context, `this machine does not have the address ${host}`)
}

export function requirePath(context: Mocha.Context, path: string): void {
  if (!existsSync(path)) skip(context, `this machine does not have ${path}`)
}

/** The `openssl` of macOS is LibreSSL, whose options and output differ. */
export function requireOpenSsl(context: Mocha.Context): void {
  const { stdout } = spawnSync('openssl', ['version'])
  if (!String(stdout).startsWith('OpenSSL ')) skip(context, 'OpenSSL is not on the PATH')
}

function skip(context: Mocha.Context, reason: string): never {
  console.log(`    skipped: ${reason}`)
  return context.skip()
}
