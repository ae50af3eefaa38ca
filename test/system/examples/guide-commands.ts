// The shell commands of the gRPC guide, and the `protoc` that they need.

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { shellWord } from '../../../src/lib/base/shell-word.ts'
import { codeBlocks } from '../docs/markdown.ts'
import { read } from '../docs/pages.ts'
import { installPython } from '../interop/installed.ts'

export const GUIDE = 'docs/grpc.md'

export function commandBlocks(heading: string, page = GUIDE): readonly string[] {
  const sections = read(page).split(/^#+ /m)
  return codeBlocks(sections.find((text) => text.startsWith(`${heading}\n`))!, 'sh')
}

/** Puts the `protoc` of grpcio-tools into `directory`, so that the machine needs none. */
export async function installProtoc(directory: string): Promise<void> {
  const installed = await installPython('examples/python/requirements.txt')
  if ('missing' in installed) throw new Error(installed.missing)
  const python = shellWord(join(installed.directory, 'bin/python'))
  mkdirSync(directory)
  writeFileSync(join(directory, 'protoc'), `#!/bin/sh\nexec ${python} -m grpc_tools.protoc "$@"\n`, { mode: 0o755 })
}
