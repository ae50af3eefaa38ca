// Writes dist/console, the console's browser application: it checks the types, bundles the code, and stores each asset
// with Brotli and gzip copies, so that a broker never compresses anything. It does nothing if no input has changed.

import { build } from 'esbuild'
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, extname, join, relative } from 'node:path'
import { brotliCompressSync, gzipSync } from 'node:zlib'

import { licences } from '../bundle/licences.ts'
import { replaceFile } from '../bundle/replace-file.ts'
import { repoPath, repoRoot } from '../paths.ts'

const FROM = 'src/web/console/ui'
const TO = repoPath('dist/console')
/** Records the inputs of the last build. It is outside `TO`, so it is not packaged. */
const STAMP = repoPath('dist/.console-inputs.json')
const MAX_COMPRESSED_BYTES = 300_000

interface Stamp {
  /** The project's files that the type check read. */
  readonly sources: readonly string[]
  readonly hash: string
}

function hashInputs(sources: readonly string[]): string {
  const own = readdirSync(repoPath(FROM), { recursive: true, encoding: 'utf8' })
    .filter((name) => extname(name) !== '')
    .map((name) => join(FROM, name))
  const hash = createHash('sha256')
  for (const file of new Set([...own.sort(), ...sources, 'package.json', 'src/tools/console/main.ts'])) {
    if (existsSync(repoPath(file))) hash.update(file).update(readFileSync(repoPath(file)))
  }
  return hash.digest('hex')
}

function isUpToDate(): boolean {
  if (!existsSync(STAMP) || !existsSync(join(TO, 'index.html'))) return false
  const { sources, hash } = JSON.parse(readFileSync(STAMP, 'utf8')) as Stamp
  return hash === hashInputs(sources)
}

/** Returns the project's files that the compiler read. Exits if it reports an error. */
function checkTypes(): string[] {
  const args = ['node_modules/typescript/bin/tsc', '-p', FROM, '--listFiles']
  const { status, stdout, stderr, error } = spawnSync(process.execPath, args, {
    cwd: repoRoot,
    encoding: 'utf8'
  })
  if (error !== undefined) throw error
  const lines = stdout.split(/\r?\n/)
  const isFile = (line: string) => line !== '' && existsSync(line)
  if (status !== 0) {
    console.error(lines.filter((line) => !isFile(line)).join('\n') + stderr)
    process.exit(1)
  }
  return lines.filter((line) => isFile(line) && !line.includes('node_modules')).map((file) => relative(repoRoot, file))
}

async function writeAssets(): Promise<void> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: repoRoot,
    entryPoints: [`${FROM}/main.tsx`, `${FROM}/logo.svg`],
    // The hash in each name lets browsers cache the assets indefinitely.
    entryNames: '[name]-[hash]',
    outdir: join(TO, 'assets'),
    loader: { '.svg': 'copy' },
    bundle: true,
    minify: true,
    format: 'esm',
    target: ['chrome123', 'firefox124', 'safari17.5'],
    metafile: true,
    write: false,
    logLevel: 'warning'
  })
  const assets = outputFiles.map(({ path, contents }) => ({ path, contents, gzip: gzipSync(contents, { level: 9 }) }))
  const bytes = assets.reduce((sum, { gzip }) => sum + gzip.length, 0)
  if (bytes > MAX_COMPRESSED_BYTES) {
    throw new Error(`the console's assets have ${bytes} bytes after gzip, but the limit is ${MAX_COMPRESSED_BYTES}`)
  }
  rmSync(TO, { recursive: true, force: true })
  mkdirSync(join(TO, 'assets'), { recursive: true })
  let html = readFileSync(repoPath(FROM, 'index.html'), 'utf8')
  for (const { path, contents, gzip } of assets) {
    writeFileSync(path, contents)
    writeFileSync(`${path}.gz`, gzip)
    writeFileSync(`${path}.br`, brotliCompressSync(contents))
    html = html.replace(`{{${extname(path).slice(1)}}}`, `./assets/${basename(path)}`)
  }
  writeFileSync(join(TO, 'licences.txt'), licences(Object.keys(metafile.inputs)))
  writeFileSync(join(TO, 'index.html'), html)
}

if (!isUpToDate()) {
  const sources = checkTypes()
  const stamp: Stamp = { sources, hash: hashInputs(sources) }
  await writeAssets()
  replaceFile(STAMP, JSON.stringify(stamp))
}
