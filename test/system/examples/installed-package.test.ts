// Runs the Node.js examples of the README, and the first ones of the SDK and queue guides, against an installed package.
// Only the addresses and the package name are changed.
// .ci/pack-test sets PACKAGE, the PROJECT_DIR in which it is installed, and the SERVER_DIR in which `weir` is.

import { expect } from 'chai'
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import type { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import * as sdkExports from '../../../src/client/index.ts'
import * as schemaExports from '../../../src/client/schema/index.ts'
import { until } from '../../support/ledger.ts'
import { startObjectServer, type ObjectServer } from '../../support/object-servers.ts'
import { makeTempDir, repoPath } from '../../support/paths.ts'
import { codeBlocks } from '../docs/markdown.ts'
import { read } from '../docs/pages.ts'
import { Terminal } from './terminal.ts'

const PACKAGE = process.env['PACKAGE']!
const INSTALLED = join(process.env['PROJECT_DIR']!, 'node_modules', PACKAGE)
const SERVER_MODULES = join(process.env['SERVER_DIR']!, 'node_modules')
const README = read('README.md')
/** These make `require` load the ES modules and the CommonJS copy. */
const FORMAT_FLAGS = ['', '--no-experimental-require-module']

/** Decodes a record of each format with an external registry, whose schemas the SDK parses in a child process. */
const SCHEMAS = `
  const { connect } = require('weir')
  const { createDecoder, createSerializer, externalRegistry } = require('weir/schemas')
  const schemas = {
    AVRO: { type: 'map', values: 'int' },
    JSON: { type: 'object' },
    PROTOBUF: 'syntax = "proto3"; message A { int32 n = 1; }'
  }
  connect({ bootstrap: ['127.0.0.1:7201'] }).then(async (weir) => {
    const decoder = createDecoder(externalRegistry({ url: process.argv[2] }))
    for (const [type, schema] of Object.entries(schemas)) {
      const { serialize } = await createSerializer(weir.schemas, { subject: type, type, schema })
      console.log((await decoder.decode({ key: null, value: serialize({ n: 1 }), headers: [] })).value.json)
    }
    await weir.close()
  })`

describe(`the installed ${PACKAGE} on Node.js ${process.version}`, () => {
  const dir = makeTempDir('installed')
  const terminal = new Terminal(dir.path)
  const [testing] = codeBlocks(README, 'ts')
  const [kafka] = codeBlocks(README, 'js')
  const [sdk] = codeBlocks(read('docs/sdk.md'), 'ts')
  const [worker] = codeBlocks(read('docs/queues.md'), 'js')
  const [addJob] = codeBlocks(read('docs/queues.md'), 'sh')
  let bucket: ObjectServer
  let cluster: LocalCluster

  function save(file: string, example: string): string {
    const text = example
      .replace('127.0.0.1:7201', cluster.bootstrap[0]!)
      .replace('127.0.0.1:9092', cluster.kafkaBootstrap[0]!)
      .replaceAll(/'weir(?=['/])/g, `'${PACKAGE}`)
    writeFileSync(join(dir.path, file), text)
    return file
  }

  before(async () => {
    mkdirSync(join(dir.path, 'node_modules'))
    symlinkSync(INSTALLED, join(dir.path, 'node_modules', PACKAGE))
    symlinkSync(repoPath('node_modules/kafkajs'), join(dir.path, 'node_modules/kafkajs'))
    bucket = await startObjectServer(PACKAGE === 'weir' ? 'minio' : 'directory')
    Object.assign(process.env, bucket.env)
    const servers = (await import(join(SERVER_MODULES, 'weir/dist/src/cli/local/local-cluster.js'))) as {
      LocalCluster: typeof LocalCluster
    }
    const brokerConfig = { ...bucket.brokerConfig, 'remote.upload.interval.ms': '1000' }
    cluster = await servers.LocalCluster.start({
      controllers: 1,
      brokers: 3,
      port: 'free',
      schemaRegistry: true,
      brokerConfig
    })
    await terminal.run(`export WEIR_BOOTSTRAP=${cluster.bootstrap.join()} PATH="${SERVER_MODULES}/.bin:$PATH"`)
  })

  after(async () => {
    await cluster.close()
    await bucket.close()
    dir.remove()
  })

  it('runs the SDK and worker examples', async () => {
    expect(await terminal.run(`node ${save('sdk.mjs', sdk!)}`)).to.equal('OAK {"delay":12}\n')
    await terminal.run(addJob!)
    using running = terminal.start(`node ${save('worker.mjs', worker!)}`)
    await running.prints(/^sending to alice@example\.com, attempt 1\n$/)
  })

  it('encodes and decodes with schemas, also in its CommonJS copy', async () => {
    for (const flag of FORMAT_FLAGS) {
      const command = `node ${flag} ${save('schemas.cjs', SCHEMAS)} http://${cluster.brokers[0]!.registry}`
      expect(await terminal.run(command)).to.equal('{"n":1}\n'.repeat(3))
    }
  })

  it("runs inside an application's bundle", async () => {
    const esbuild = `${repoPath('node_modules/.bin/esbuild')} --bundle --platform=node --format=esm`
    const commands = `${esbuild} ${save('sdk.mjs', sdk!)} --outfile=bundle.mjs\nnode bundle.mjs`
    expect(await terminal.run(commands)).to.include('OAK {"delay":12}\n')
  })

  it('has the exports of the sources, with their names', async () => {
    const expected = Object.keys({ ...sdkExports, ...schemaExports }).sort()
    const program = `const all = Object.values({ ...require('weir'), ...require('weir/schemas') })
      console.log(all.map(({ name }) => name).sort().join())`
    for (const flag of FORMAT_FLAGS) {
      expect(await terminal.run(`node ${flag} ${save('names.cjs', program)}`)).to.equal(`${expected.join()}\n`)
    }
  })

  it('has no source maps', () => {
    const files = readdirSync(INSTALLED, { recursive: true, encoding: 'utf8' })
    expect(files.filter((file) => file.endsWith('.map') && !file.includes('node_modules'))).to.deep.equal([])
  })

  if (PACKAGE !== 'weir') return

  it('runs the quick start, and the Kafka and test cluster examples', async () => {
    const quickStart = codeBlocks(README, 'sh').find((block) => block.includes('weir topic create'))
    expect(await terminal.run(quickStart!)).to.include('good morning')
    using client = terminal.start(`node ${save('kafka.mjs', kafka!)}`)
    await client.prints(/^erin: hello from kafkajs$/m)
    expect(await terminal.run(`node ${save('testing.mjs', testing!)}`)).to.equal("[ 'before', 'after' ]\n")
  })

  it('backs up to MinIO', async () => {
    await using weir = await sdkExports.connect({ bootstrap: cluster.bootstrap })
    await until(async () => ((await weir.admin.describeBackup()).newest ? undefined : 'no restore point'), 60_000)
  })
})
