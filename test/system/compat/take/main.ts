// Implements `make compat-sample`, which records the interfaces and data of a release for testing later releases.

import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { repoPath } from '../../../support/paths.ts'
import { recordData } from './data.ts'
import { INTERFACES } from './interface.ts'
import { stopProcess, Release } from './release.ts'
import { commandOutput, nodeLines } from './running.ts'
import { typeFiles } from './types.ts'

/** The base port of `weir up`, which uses ports up to 2,000 above it. */
const PORT = 19_000

const [checkout, version] = process.argv.slice(2)
if (checkout === undefined || version === undefined || !/^v\d+$/.test(version)) {
  console.error('usage: make compat-sample CHECKOUT=DIRECTORY VERSION=v2 (run `make build` in DIRECTORY first)')
  process.exit(2)
}
const release = new Release(checkout)
const into = repoPath('test/fixtures/compat', version)
const write = (name: string, lines: readonly string[]) => {
  mkdirSync(join(into, 'interface'), { recursive: true })
  writeFileSync(join(into, 'interface', `${name}.txt`), `${lines.join('\n')}\n`)
}

for (const [name, take] of Object.entries(INTERFACES)) write(name, await take(release))
for (const [path, text] of typeFiles(release)) {
  const file = join(into, 'types', path)
  mkdirSync(join(file, '..'), { recursive: true })
  writeFileSync(file, text)
}
cpSync(join(release.root, 'proto'), join(into, 'proto'), { recursive: true })
const protoSources = join(release.root, 'src/proto')
if (existsSync(protoSources)) cpSync(protoSources, join(into, 'proto-sources'), { recursive: true })

const up = await release.up(['--ephemeral', '--port', String(PORT)])
try {
  const running = { release, base: PORT, document: up.document }
  write('nodes', await nodeLines(running))
  write('output', await commandOutput(running, into))
} finally {
  await stopProcess(up.process, 'SIGINT')
}

await recordData(release, PORT, into)
