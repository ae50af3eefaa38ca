// Tests the import rules. For every rule, a forbidden import in a small generated source tree must be reported. The
// real source tree must be parsed completely and have no violations.

import { expect } from 'chai'
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'

import { makeTempDir, repoPath, repoRoot, sourceFiles } from './support/paths.ts'

interface Violation {
  readonly from: string
  readonly to: string
  readonly rule: { readonly name: string }
}
interface Module {
  readonly source: string
  readonly dependencies: readonly { readonly resolved: string }[]
}
interface Cruise {
  readonly modules: readonly Module[]
  readonly summary: { readonly totalCruised: number; readonly violations: readonly Violation[] }
}
interface Rules {
  readonly forbidden: readonly { readonly name: string; readonly from: { readonly path?: string } }[]
}

const configFile = repoPath('.dependency-cruiser.cjs')
const rules = createRequire(import.meta.url)(configFile) as Rules

// Each row is [importing file, imported module, the rule that must reject the import].
const FORBIDDEN: readonly (readonly [string, string, string])[] = [
  ['src/lib/base/p01.ts', 'src/lib/records/batch.ts', 'src/lib/base/ imports only allowed layers'],
  ['src/lib/ports.ts', 'src/lib/metadata/image.ts', 'src/lib/ports[.]ts imports only allowed layers'],
  ['src/lib/error-boundary.ts', 'src/lib/metadata/image.ts', 'src/lib/error-boundary[.]ts imports only allowed layers'],
  ['src/lib/os/p02.ts', 'src/lib/records/batch.ts', 'src/lib/os/ imports only allowed layers'],
  ['src/lib/time/p03.ts', 'src/lib/os/system.ts', 'src/lib/time/ imports only allowed layers'],
  ['src/lib/observe/p03.ts', 'src/lib/os/system.ts', 'src/lib/observe/ imports only allowed layers'],
  ['src/lib/config/p04.ts', 'src/lib/records/batch.ts', 'src/lib/config/ imports only allowed layers'],
  ['src/lib/records/p05.ts', 'src/lib/metadata/image.ts', 'src/lib/records/ imports only allowed layers'],
  ['src/lib/storage/p62.ts', 'src/lib/metadata/image.ts', 'src/lib/storage/ imports only allowed layers'],
  ['src/lib/metadata/p06.ts', 'src/lib/records/batch.ts', 'src/lib/metadata/ imports only allowed layers'],
  ['src/lib/kafka-client/p07.ts', 'src/lib/records/batch.ts', 'src/lib/kafka-client/ imports only allowed layers'],
  ['src/lib/kafka/p07.ts', 'src/lib/records/batch.ts', 'src/lib/kafka/ imports only allowed layers'],
  ['src/lib/authentication/p65.ts', 'src/lib/rpc/protos.ts', 'src/lib/authentication/ imports only allowed layers'],
  ['src/lib/access/p67.ts', 'src/lib/rpc/protos.ts', 'src/lib/access/ imports only allowed layers'],
  ['src/lib/rpc/p08.ts', 'src/lib/metadata/image.ts', 'src/lib/rpc/ imports only allowed layers'],
  ['src/client/p09.ts', 'src/lib/metadata/image.ts', 'src/client/ imports only allowed layers'],
  ['src/client/producer/p140.ts', 'src/client/admin/admin.ts', 'data-client-ignores-upper-layers'],
  ['src/web/http/gateway/p122.ts', 'src/lib/rpc/protos.ts', 'src/web/http/gateway/ imports only allowed layers'],
  ['src/web/http/server/p123.ts', 'broker/group/state.ts', 'src/web/http/server/ imports only allowed layers'],
  ['src/web/registry/gateway/p124.ts', 'src/client/types.ts', 'src/web/registry/gateway/ imports only allowed layers'],
  ['src/web/registry/server/p125.ts', 'broker/group/state.ts', 'src/web/registry/server/ imports only allowed layers'],
  ['src/web/console/gateway/p120.ts', 'src/lib/rpc/protos.ts', 'src/web/console/gateway/ imports only allowed layers'],
  ['src/web/console/server/p121.ts', 'broker/group/state.ts', 'src/web/console/server/ imports only allowed layers'],
  ['src/web/console/ui/p130.ts', 'src/client/types.ts', 'src/web/console/ui/ imports only allowed layers'],
  ['src/cli/p11.ts', 'broker/log/segment/segment.ts', 'src/cli/ imports only allowed layers'],
  ['src/testing/p12.ts', 'controller/raft/node.ts', 'src/testing/ imports only allowed layers'],
  ['controller/raft/p13.ts', 'src/lib/ports.ts', 'controller/raft/ imports only allowed layers'],
  ['controller/store/p14.ts', 'controller/raft/node.ts', 'controller/store/ imports only allowed layers'],
  ['controller/state/p15.ts', 'src/lib/ports.ts', 'controller/state/ imports only allowed layers'],
  ['controller/planner/p90.ts', 'src/lib/ports.ts', 'controller/planner/ imports only allowed layers'],
  ['controller/service/p16.ts', 'controller/raft/node.ts', 'controller/service/ imports only allowed layers'],
  ['controller/p17.ts', 'broker/log/segment/segment.ts', 'controller/ imports only allowed layers'],
  ['broker/log/p18.ts', 'src/lib/metadata/image.ts', 'broker/log/ imports only allowed layers'],
  ['broker/cluster/p19.ts', 'broker/log/segment/segment.ts', 'broker/cluster/ imports only allowed layers'],
  ['broker/replica/p20.ts', 'broker/group/state.ts', 'broker/replica/ imports only allowed layers'],
  ['broker/coordinator/p21.ts', 'broker/log/segment/segment.ts', 'broker/coordinator/ imports only allowed layers'],
  ['broker/group/p22.ts', 'broker/replica/produce/produce.ts', 'broker/group/ imports only allowed layers'],
  ['broker/features/queue/p135.ts', 'broker/wiring/logs.ts', 'broker/features/ imports only allowed layers'],
  ['broker/wiring/p179.ts', 'broker/features/queue/feature.ts', 'only-the-list-imports-features'],
  [
    'broker/features/mirror/p171.ts',
    'broker/features/queue/feature.ts',
    'a-feature-imports-only-the-exports-of-another'
  ],
  ['broker/transaction/p23.ts', 'broker/replica/produce/produce.ts', 'broker/transaction/ imports only allowed layers'],
  ['broker/listener/grpc/p24.ts', 'broker/log/segment/segment.ts', 'broker/listener/grpc/ imports only allowed layers'],
  ['broker/listener/kafka/p25.ts', 'src/lib/rpc/protos.ts', 'broker/listener/kafka/ imports only allowed layers'],
  ['broker/p26.ts', 'controller/raft/node.ts', 'broker/ imports only allowed layers'],
  ['src/lib/node/p57.ts', 'src/lib/records/batch.ts', 'src/lib/node/ imports only allowed layers'],
  ['src/drill/p58.ts', 'src/lib/rpc/protos.ts', 'src/drill/ imports only allowed layers'],
  ['src/cli/bench/p59.ts', 'src/lib/metadata/image.ts', 'src/cli/bench/ imports only allowed layers'],
  ['broker/p60.ts', 'src/lib/node/run.ts', 'only-entry-points-import-src-node'],
  ['broker/log/p61.ts', 'node:module', 'node:module is restricted to listed importers'],

  ['src/lib/records/circle-back.ts', 'src/lib/records/circle.ts', 'no-circular'],
  ['src/lib/records/p27.ts', 'src/lib/records/missing.ts', 'every-import-resolves'],
  ['broker/replica/p28.ts', 'test/support/builders.ts', 'production-ignores-test'],
  ['src/cli/p69.ts', 'src/tools/paths.ts', 'production-ignores-build-tools'],
  ['src/cli/p29.ts', 'broker/main.ts', 'main-is-a-leaf'],
  ['broker/replica/p30.ts', 'broker/server.ts', 'only-roots-start-servers'],

  ['broker/log/p31.ts', 'node:fs', 'node:fs|fs/promises is restricted to listed importers'],
  ['broker/log/p32.ts', 'fs/promises', 'node:fs|fs/promises is restricted to listed importers'],
  ['src/client/p33.ts', 'node:net', 'node:net|tls is restricted to listed importers'],
  ['src/client/p33a.ts', 'node:http2', 'node:http2 is restricted to listed importers'],
  ['src/client/p34.ts', 'node:http', 'node:https? is restricted to listed importers'],
  ['src/client/p35a.ts', 'node:crypto', 'node:crypto is restricted to listed importers'],
  ['src/lib/records/p35.ts', 'node:zlib', 'node:zlib is restricted to listed importers'],
  ['controller/p36.ts', 'node:process', 'other-builtins-only-in-platform-code'],
  ['broker/replica/p37.ts', 'node:timers/promises', 'other-builtins-only-in-platform-code'],
  ['broker/replica/p38.ts', 'node:perf_hooks', 'other-builtins-only-in-platform-code'],

  [
    'controller/store/p39.ts',
    'level',
    'level|classic-level|abstract-level|memory-level is restricted to listed importers'
  ],
  ['broker/cluster/p40.ts', '@grpc/grpc-js', '@grpc/[^/]+ is restricted to listed importers'],
  ['broker/cluster/p41.ts', 'grpc-health-check', 'grpc-health-check is restricted to listed importers'],
  ['broker/cluster/p42.ts', 'protobufjs', 'protobufjs is restricted to listed importers'],
  ['broker/p200.ts', '@bufbuild/protobuf', '@bufbuild/protobuf is restricted to listed importers'],
  ['broker/p201.ts', 'avsc', 'avsc is restricted to listed importers'],
  ['src/lib/schema/p203.ts', 'src/lib/rpc/protos.ts', 'src/lib/schema/ imports only allowed layers'],
  ['broker/log/p43.ts', 'snappy', 'snappy is restricted to listed importers'],
  ['broker/log/p44.ts', 'lz4-napi', 'lz4-napi is restricted to listed importers'],
  ['broker/log/p45.ts', '@bokuweb/zstd-wasm', '@bokuweb/zstd-wasm is restricted to listed importers'],
  ['broker/log/p46.ts', '@node-rs/crc32', '@node-rs/crc32 is restricted to listed importers'],
  ['broker/p47.ts', 'pino', 'pino is restricted to listed importers'],
  ['broker/p48.ts', 'prom-client', 'prom-client is restricted to listed importers'],
  ['broker/p122.ts', 'hono', 'hono is restricted to listed importers'],
  ['broker/p131.ts', 'preact', 'preact|preact-iso|uplot|diff is restricted to listed importers'],
  ['broker/p132.ts', 'csv-parse', 'csv-parse is restricted to listed importers'],
  ['src/client/p230.ts', 'croner', 'croner is restricted to listed importers'],
  ['broker/p133.ts', 'lossless-json', 'lossless-json is restricted to listed importers'],
  ['broker/p190.ts', 'node-forge', 'node-forge is restricted to listed importers'],
  ['broker/p191.ts', '@aws-sdk/client-s3', '@aws-sdk/client-s3 is restricted to listed importers'],
  ['src/lib/archive/p192.ts', 'src/lib/os/system.ts', 'src/lib/archive/ imports only allowed layers'],
  ['broker/features/bucket/p193.ts', 'src/lib/os/system.ts', 'broker/features/ imports only allowed layers'],
  ['controller/history/p134.ts', 'src/lib/ports.ts', 'controller/history/ imports only allowed layers'],
  ['broker/p49.ts', 'yaml', 'yaml is restricted to listed importers'],
  ['broker/p50.ts', 'commander', 'commander is restricted to listed importers'],
  ['broker/p51.ts', 'cli-progress', 'cli-progress is restricted to listed importers'],
  ['broker/p79.ts', 'string-width', 'string-width is restricted to listed importers'],
  ['broker/p66.ts', 'reflect-metadata', '@peculiar/x509|reflect-metadata is restricted to listed importers'],
  ['broker/p68.ts', 'jose', 'jose is restricted to listed importers'],
  ['broker/group/p55.ts', 're2js', 're2js is restricted to listed importers'],
  ['src/client/p52.ts', 'chai', 'no-unlisted-npm-packages'],

  ['src/lib/metadata/p53.ts', 'node:path', 'pure-modules-import-no-packages-or-builtins'],
  ['controller/state/p54.ts', 'pino', 'pure-modules-import-no-packages-or-builtins'],
  ['broker/replica/replication/isr.ts', 'node:util', 'pure-modules-import-no-packages-or-builtins']
]

// Each row is [importing file, imported module]. No rule may reject these imports.
const ALLOWED: readonly (readonly [string, string])[] = [
  ['src/lib/records/a01.ts', 'src/lib/base/assert.ts'],
  ['src/lib/os/a02.ts', 'level'],
  ['src/lib/os/a03.ts', 'node:fs'],
  ['src/lib/rpc/a04.ts', '@grpc/grpc-js'],
  ['src/cli/a05.ts', 'broker/program.ts'],
  ['src/cli/a06.ts', 'node:child_process'],
  ['src/testing/a07.ts', 'controller/server.ts'],
  ['src/testing/a08.ts', 'src/lib/os/system.ts'],
  ['controller/service/a09.ts', 'controller/active-controller.ts'],
  ['controller/a10.ts', 'controller/raft/node.ts'],
  ['broker/replica/a11.ts', 'broker/log/segment/segment.ts'],
  ['broker/log/a12.ts', 'node:path'],
  ['broker/listener/kafka/a13.ts', 'src/lib/kafka/api.ts'],
  ['broker/program.ts', 'broker/server.ts'],
  ['broker/features.ts', 'broker/features/queue/feature.ts'],
  ['broker/features/mirror/a16.ts', 'broker/features/queue/exports.ts'],
  ['broker/features/queue/dead/a17.ts', 'broker/features/queue/feature.ts'],
  ['test/a14.test.ts', 'broker/log/segment/segment.ts'],
  ['test/a15.test.ts', 'chai']
]

function cruise(cwd: string): Cruise {
  const binary = repoPath('node_modules/.bin/depcruise')
  const run = spawnSync(
    process.execPath,
    [binary, '--config', configFile, '--output-type', 'json', 'src', 'controller', 'broker', 'test'],
    { cwd, encoding: 'utf8', maxBuffer: 64 << 20 }
  )
  expect(run.stdout, run.stderr).to.match(/^\{/)
  return JSON.parse(run.stdout) as Cruise
}

const isOurs = (target: string) => /^(src|controller|broker|test)\//.test(target)

/**
 * Writes a source tree that contains the given imports. Imported packages are replaced with stubs. Every imported file
 * is created, except `missing.ts`.
 */
function writeTree(root: string, imports: readonly (readonly [string, string])[]): void {
  const put = (path: string, text: string) => {
    mkdirSync(join(root, dirname(path)), { recursive: true })
    writeFileSync(join(root, path), text, { flag: 'a' })
  }
  for (const folder of ['src', 'controller', 'broker', 'test']) mkdirSync(join(root, folder), { recursive: true })
  cpSync(repoPath('package.json'), join(root, 'package.json'))
  const stubPackage = join(root, 'stub.json')
  writeFileSync(stubPackage, '{"main": "index.js"}')
  for (const [file, target] of imports) {
    const up = '../'.repeat(file.split('/').length - 1) || './'
    put(file, `import type { x } from '${isOurs(target) ? up + target : target}'\nexport type Y = typeof x\n`)
    if (isOurs(target) && !target.endsWith('/missing.ts')) put(target, '')
    if (!isOurs(target) && !target.startsWith('node:')) {
      put(`node_modules/${target}/index.js`, '')
      cpSync(stubPackage, join(root, 'node_modules', target, 'package.json'))
    }
  }
}

describe('layering', () => {
  it('has a forbidden import for every rule', () => {
    const covered = new Set(FORBIDDEN.map(([, , rule]) => rule))
    expect(rules.forbidden.map((rule) => rule.name).filter((name) => !covered.has(name))).to.deep.equal([])
  })

  it('rejects every forbidden import @slow', () => {
    const tree = makeTempDir('layering')
    try {
      writeTree(tree.path, [
        ...FORBIDDEN.map(([file, target]) => [file, target] as const),
        ['src/lib/records/circle.ts', 'src/lib/records/circle-back.ts']
      ])
      const { violations } = cruise(tree.path).summary
      const seen = new Set(violations.map((violation) => `${violation.from}: ${violation.rule.name}`))
      expect(
        FORBIDDEN.map(([file, , rule]) => `${file}: ${rule}`).filter((expected) => !seen.has(expected))
      ).to.deep.equal([])
    } finally {
      tree.remove()
    }
  })

  it('accepts the allowed imports @slow', () => {
    const tree = makeTempDir('layering')
    try {
      writeTree(tree.path, ALLOWED)
      const { modules, summary } = cruise(tree.path)
      expect(summary.violations.map(show)).to.deep.equal([])
      for (const [file] of ALLOWED) {
        const found = modules.find((module) => module.source === file)
        expect(found?.dependencies, `${file}: number of parsed imports`).to.have.length.greaterThan(0)
      }
    } finally {
      tree.remove()
    }
  })

  it('parses the whole source tree and finds no violations @slow', () => {
    const { modules, summary } = cruise(repoRoot)
    // Without a TypeScript parser the tool reports 0 modules, no violations and success.
    const sources = sourceFiles().filter((file) => !file.startsWith('test/'))
    const cruised = new Set(modules.map((module) => module.source))
    expect(summary.totalCruised).to.be.greaterThan(0)
    expect(
      sources.filter((source) => !cruised.has(source)),
      'files that dependency-cruiser did not parse'
    ).to.deep.equal([])
    expect(
      modules.some((module) => module.dependencies.length > 0),
      'at least one import was parsed'
    ).to.equal(true)
    expect(summary.violations.map(show)).to.deep.equal([])
  }).timeout(900_000)
})

function show(violation: Violation): string {
  return `${violation.from} → ${violation.to}: ${violation.rule.name}`
}
