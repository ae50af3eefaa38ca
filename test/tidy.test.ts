// Project conventions that the compiler, the linter and the formatter cannot check.

import { expect } from 'chai'
import { existsSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'

import { repoPath, sourceFiles } from './support/paths.ts'

/** The entry points, which no other file has to import. */
const ROOTS = [
  'controller/main.ts',
  'broker/main.ts',
  'src/cli/bin.ts',
  'src/cli/main.ts',
  'src/cli/drill-clock/preload.ts',
  'src/cli/drill-member/main.ts',
  'src/client/index.ts',
  'src/client/schema/index.ts',
  'src/web/console/server/main.ts',
  'src/web/registry/server/main.ts',
  'src/lib/schema/parser/main.ts',
  'src/testing/cluster.ts',
  'src/tools/bundle/main.ts',
  'src/tools/client/main.ts',
  'src/tools/commonjs/main.ts',
  'src/tools/console/main.ts',
  'src/web/console/ui/main.tsx',
  // The entry points of the bundles.
  'controller/program.ts',
  'broker/program.ts',
  // The build substitutes these in the package.
  'src/lib/os/real-globals.ts',
  'src/testing/bundled-servers.ts'
]
const IS_TEST_ROOT = /^test\/(.*\.test|.*\/main)\.ts$/

const EVERYWHERE: readonly (readonly [string, RegExp])[] = [
  ['a disabled lint or format rule', /(ox|es)lint-disable|biome-ignore/],
  ['a machine-specific path', /(^|['"`\s(])\/(home|root|Users|work|mnt)\//],
  ['a relative import without .ts', /\bfrom '\.{1,2}\/[^']*(?<!\.tsx?|\.json)'/],
  [
    'variables that are matched with their values by position',
    /\b(const|let) \[[^\]]*\](: [^=]+)? = \[(?!\.\.\.|.*\]\.\w+\()./
  ],
  // docs/internals/glossary.md defines the words in the next three rules.
  [
    '"mirror" for a file that is stored twice (use "duplicate")',
    /\b(MIRROR_SUFFIX|withMirror|mirrorPath|mirrorStartSnapshot)\b|[mM]irrored[ -]?[fF]ile/
  ],
  [
    '"restore" for the reopening or repair of a log (use "reopen" or "repair")',
    /\b(replicas|journal|producers|epochFile)\.restore\(|\b(restore(Journal|Owner)|\w+AwaitingRestore)\b/
  ],
  [
    '"copy" for a replica or a duplicate',
    /\b(FetchCopy|CopyRequest|hasNoCopy|clearForCopy|putWithCopy|getOrCopy|copyRepair|(read|write)Copies)\b/
  ]
]
const IN_PRODUCTION: readonly (readonly [what: string, pattern: RegExp, exemptFiles?: RegExp])[] = [
  ['a catch clause without an error variable', /\bcatch\s*\{/],
  // The spaces distinguish a shift operator from the `>>` that closes nested type arguments.
  ['a 32-bit shift of an offset', /[oO]ffset\)? (>>>?|<<)=?( |$)/],
  [
    'a platform check outside src/lib/os',
    /\b(process|os)\.(platform|arch)\b|\bplatform\(\)|\b(platform|arch)\b.*(from 'node:(os|process)'|\} = process\b)/,
    /^src\/(lib\/os|tools)\//
  ],
  ['markup from a string', /dangerouslySetInnerHTML/],
  [
    'timers that the build cannot protect from fakes (use the globals)',
    /from 'node:timers/,
    /^src\/(cli|tools)\/|^src\/lib\/os\/(real-globals|scheduler-timers)\.ts$/
  ],
  [
    'an error test that fails across realms (use isError)',
    /\binstanceof (Aggregate|Eval|Range|Reference|Syntax|Type|URI)?Error\b(?!`)/,
    /^src\/web\/console\/ui\//
  ],
  [
    'a backoff without backoffMs',
    /\b[24] \*\* [\w.#]*(attempt|fail|fault)|(\w+Ms)\b.*Math\.min\((2 \* [\w.#]*\2|[\w.#]*\2 \* 2)/
  ],
  [
    'a stored checksum without seal or isSealed',
    /Int32\(.*\bcrc32c\(|[uU]int32\(.*== crc32c\(/,
    /^src\/lib\/records\/crc32c\.ts$/
  ],
  // Offsets and timestamps are numbers. Only file ids and the values and timestamps in users' records need 64 bits.
  ['a queued task whose error is lost (use SerialQueue.start)', /\bvoid (?!this\.run)[\w#.]+\.run\(/],
  ['a bigint', /\b\d+n\b|\bBigInt\b|\bbigint\b/, /^src\/lib\/(schema\/|records\/timestamp\.ts$|os\/node-disk\.ts$)/],
  [
    'a connection without a recipient (use dialNode)',
    /\bnetwork\.dial\(/,
    // These files address each call, wrap a network, or ask who is at an address.
    /^src\/(?!client\/(worker|group))|\/(forwarder|newcomer-check|subscriptions)\.ts$/
  ]
]

/** The server files that may start a promise without an error handler. If such a promise rejects, the process exits. */
const OUTSIDE_BOUNDARIES = [
  // These files manage the log and the data directory.
  /^broker\/log\//,
  /^(broker|controller)\/server\.ts$/,
  // These files implement replication.
  /^broker\/replica\/(copy-writer|partition|partition-leader|replica-manager)\.ts$/,
  /^broker\/replica\/(replication\/(isr-updates|replica-follower)|recovery\/(repairs|failed-replicas))\.ts$/,
  // These files drive Raft and the broker's replay of the metadata log.
  /^controller\/quorum\/raft-driver\.ts$/,
  /^broker\/cluster\/(broker-lifecycle|metadata-loader|log-end-reports)\.ts$/,
  // The promise that marker-queue.ts starts never rejects.
  /^broker\/transaction\/marker-queue\.ts$/
]

const files = sourceFiles()
/** All files except the two tests that contain forbidden code as samples. */
const unquoted = files.filter((file) => !['test/tidy.test.ts', 'test/lint.test.ts'].includes(file))
const production = files.filter((file) => !file.startsWith('test/'))
const textOf = new Map(files.map((file) => [file, readFileSync(repoPath(file), 'utf8')]))

function text(file: string): string {
  return textOf.get(file) ?? ''
}

/** Searches the files in `among` for `pattern`, and returns each match formatted as `file:line: what`. */
function findMatches(among: readonly string[], what: string, pattern: RegExp): string[] {
  return among.flatMap((file) =>
    text(file)
      .split('\n')
      .flatMap((line, index) => (pattern.test(line) ? [`${file}:${index + 1}: ${what}`] : []))
  )
}

/** Returns the files that `file` imports by relative path. */
function importsOf(file: string): string[] {
  return [...text(file).matchAll(/\b(?:from|import)\s*\(?\s*'(\.{1,2}\/[^']+)'/g)].map((match) =>
    posix.join(posix.dirname(file), match[1] ?? '')
  )
}

function reachable(from: readonly string[]): Set<string> {
  const seen = new Set(from)
  for (const file of seen) for (const next of importsOf(file)) seen.add(next)
  return seen
}

/** Returns the header comment of a file as one line. The `#!` line and the shell launcher line are skipped. */
function headerOf(source: string): string {
  const lines = source.split('\n')
  if (lines[0]?.startsWith('#!') === true) lines.shift()
  if (lines[0]?.startsWith('//usr/bin/env') === true) lines.shift()
  const end = lines.findIndex((line) => !line.startsWith('//'))
  const comment = end < 0 ? lines : lines.slice(0, end)
  return comment
    .map((line) => line.replace(/^\/\/ ?/, ''))
    .join(' ')
    .trim()
}

describe('tidy', () => {
  it('finds the source files', () => {
    expect(files.filter((file) => file.startsWith('test/'))).to.include('test/tidy.test.ts')
    expect(production).to.include('src/lib/ports.ts')
  })

  it('requires a header comment in every file', () => {
    const withoutHeader = files.filter((file) => !/^[A-Z`].{19,}[.:]/.test(headerOf(text(file))))
    expect(withoutHeader).to.deep.equal([])
  })

  for (const [what, pattern] of EVERYWHERE) {
    it(`forbids ${what}`, () => {
      expect(findMatches(unquoted, what, pattern)).to.deep.equal([])
    })
  }
  for (const [what, pattern, exemptFiles] of IN_PRODUCTION) {
    it(`forbids ${what} in production code`, () => {
      const checked = production.filter((file) => !exemptFiles?.test(file))
      expect(findMatches(checked, what, pattern)).to.deep.equal([])
    })
  }

  it('requires every promise in server code to be handled by a caller or an error boundary', () => {
    const guarded = production.filter(
      (file) =>
        /^(broker|controller|src\/lib\/(access|authentication|observe|rpc))\//.test(file) &&
        !OUTSIDE_BOUNDARIES.some((pattern) => pattern.test(file))
    )
    expect(findMatches(guarded, 'void', /\bvoid [\w(]/)).to.deep.equal([])
  })

  it('leaves timers that always repeat at a constant interval to `every`', () => {
    const rearming = /(#?\w+)\(.*\{\n.*\.after\([A-Z_]+, \(\) => \{\n\s*this\.\1\(/
    expect('start(): void {\n timers.after(TICK_MS, () => {\n this.start()').to.match(rearming)
    expect(production.filter((file) => rearming.test(text(file)))).to.deep.equal([])
  })

  it('leaves the kill timeout of a child process to awaitExit', () => {
    const killTimer = /(setTimeout|\.after)\(.*\n?.*\.kill\('SIGKILL'/
    expect("setTimeout(() => {\n child.kill('SIGKILL')").to.match(killTimer)
    expect(production.filter((file) => killTimer.test(text(file)))).to.deep.equal([])
  })

  it('lets no feature assign a field of the core', () => {
    const assignment = /\b(core|groups|logs|replicas|transactions|partition)\.[\w.]+ (\?\?)?= |\.preparations\.all\b/
    expect('core.logs.onSpaceMeasured = check').to.match(assignment)
    const features = production.filter((file) => file.startsWith('broker/features/'))
    expect(findMatches(features, 'an assignment', assignment)).to.deep.equal([])
  })

  it('leaves the choice of leaders to decidePartition', () => {
    const others = production.filter((file) => /^controller\/(?!state\/leaders\/)/.test(file))
    expect(
      findMatches(others, 'a partition change', /kind: 'partitionChange'|leaders\/(ranking|legacy-elections)\.ts'/)
    ).to.deep.equal([])
    // New, undeleted and restored partitions are written whole, and must start without a leader.
    const writers = others.filter((file) => /kind: 'partition'|function recoveredImage/.test(text(file)))
    expect(writers).to.include('controller/state/topic-commands.ts')
    expect(findMatches(writers, 'a leader', /(^|[{,])\s*leader(: (?!-1\b)|,|$| \})/)).to.deep.equal([])
  })

  it('declares feature levels only in FEATURE_LEVELS', () => {
    const level = /const (?!ZSTD_)\w+_LEVEL = \d|featureLevel [<>]=? \d|checkFeatureLevel\([^,]+, \d/
    expect(findMatches(production, 'a feature level', level)).to.deep.equal([])
  })

  it('audits only the operations that declare it', () => {
    expect(production.filter((file) => /[aA]ccess\.audit\(/.test(text(file)))).to.have.members([
      'controller/service/admin-audit.ts',
      'src/lib/access/operation-audit.ts'
    ])
  })

  it('forbids generic file names', () => {
    const generic = /\/(utils?|helpers?|common|misc|shared|index)((\.test)?\.tsx?$|\/)/
    expect(files.filter((file) => generic.test(`/${file}`) && !ROOTS.includes(file))).to.deep.equal([])
    expect(
      files.filter((file) => !/^[a-z0-9/.-]+$/.test(file)),
      'kebab-case'
    ).to.deep.equal([])
  })

  it('lists only entry points that exist', () => {
    expect(ROOTS.filter((root) => !existsSync(repoPath(root)))).to.deep.equal([])
  })

  it('finds no production file that is unreachable from the entry points', () => {
    const live = reachable(ROOTS)
    expect(production.filter((file) => !live.has(file))).to.deep.equal([])
  })

  it('finds no test helper that is unreachable from the tests', () => {
    const tests = files.filter((file) => file.startsWith('test/'))
    const live = reachable(tests.filter((file) => IS_TEST_ROOT.test(file)))
    expect(tests.filter((file) => !live.has(file))).to.deep.equal([])
  })
})

describe('tidy self-test', () => {
  // A broken pattern that matches nothing would let the tests above pass.
  const SAMPLES: readonly (readonly [string, string])[] = [
    ['a disabled lint or format rule', '// oxlint-disable-next-line'],
    ['a machine-specific path', "read('/home/me/x')"],
    ['a relative import without .ts', "import { x } from '../x.js'"],
    ['variables that are matched with their values by position', 'const [a, b] = [x, y]'],
    ['"mirror" for a file that is stored twice (use "duplicate")', 'const paths = withMirror(path)'],
    ['"restore" for the reopening or repair of a log (use "reopen" or "repair")', 'await replicas.restore(replica)'],
    ['"copy" for a replica or a duplicate', 'await putWithCopy(bucket, key, bytes)'],
    ['a catch clause without an error variable', '} catch {'],
    ['a 32-bit shift of an offset', 'const high = (baseOffset >> 8)'],
    ['a platform check outside src/lib/os', "if (process.platform === 'win32') return"],
    ['markup from a string', '<p dangerouslySetInnerHTML={html} />'],
    ['an error test that fails across realms (use isError)', 'if (error instanceof RangeError) return'],
    ['a backoff without backoffMs', 'waitMs = Math.min(2 * waitMs, MAX_MS)'],
    ['a stored checksum without seal or isSealed', 'writeInt32(bytes, crc32c(body), 0)'],
    ['timers that the build cannot protect from fakes (use the globals)', "import { setTimeout } from 'node:timers'"],
    ['a bigint', 'const x = 1n'],
    ['a queued task whose error is lost (use SerialQueue.start)', 'void this.#queue.run(task)'],
    ['a connection without a recipient (use dialNode)', 'this.#deps.network.dial(address)']
  ]
  const patterns = [...EVERYWHERE, ...IN_PRODUCTION]

  it('has a matching sample for every pattern', () => {
    expect(patterns.map(([what]) => what).filter((what) => !SAMPLES.some(([known]) => known === what))).to.deep.equal(
      []
    )
    for (const [what, sample] of SAMPLES) {
      expect(patterns.find(([name]) => name === what)?.[1].test(sample), `${what}: ${sample}`).to.equal(true)
    }
  })

  it('parses header comments and imports', () => {
    expect(headerOf('#!/usr/bin/env node\n// One thing,\n// twice.\n\nimport x\n')).to.equal('One thing, twice.')
    expect(headerOf('import x\n')).to.equal('')
    expect(importsOf('src/lib/base/fifo.ts')).to.deep.equal(['src/lib/base/assert.ts'])
  })
})
