// Tests the SDK inside an application's esbuild bundle, which runs in a directory without node_modules, like a
// serverless function.

import { expect } from 'chai'
import { build, type BuildOptions } from 'esbuild'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'

import { CODECS } from '../../../src/lib/records/compression.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { repoPath } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'
import { PROCESS_TIMEOUT_MS } from '../../support/timeouts.ts'

const CODEC_NAMES = CODECS.map(({ name }) => name)
const FILLER = ' flight'.repeat(20_000)

/** A program that writes a record with each codec, then prints the first word of every record in the topic. */
const PROGRAM = `
  import { connect } from 'weir'
  import { createSerializer } from 'weir/schemas'

  async function main([address, topic]) {
    const weir = await connect({ bootstrap: [address] })
    const filler = ' flight'.repeat(20_000)
    for (const compression of ${JSON.stringify(CODEC_NAMES)}) {
      await weir.producer({ compression }).send({ topic, value: 'bundle-' + compression + filler })
    }
    for await (const { value } of weir.consumer({ topics: [topic], group: topic, until: 'end' })) {
      console.log(Buffer.from(value).toString().replace(filler, ''))
    }
    // These calls load their code on demand.
    await Promise.all([weir.admin.describeTopic(topic), weir.search({ topic, maxRecords: 1 })])
    const schemas = {
      AVRO: { type: 'map', values: 'int' },
      JSON: { type: 'object' },
      PROTOBUF: 'syntax = "proto3"; import "google/type/date.proto"; message A { google.type.Date day = 1; }'
    }
    for (const [type, schema] of Object.entries(schemas)) {
      (await createSerializer(weir.schemas, { subject: type, type, schema })).serialize({})
    }
    await weir.close()
  }
  main(process.argv.slice(2))`

/** The banner that esbuild users add to an ES module bundle so that it can contain CommonJS packages. */
const BANNER = "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);"

const BUNDLES: Readonly<Record<string, BuildOptions>> = {
  commonjs: { format: 'cjs' },
  'commonjs-minified': { format: 'cjs', minify: true },
  esm: { format: 'esm' },
  'esm-with-banner': { format: 'esm', banner: { js: BANNER } }
}

describe('the SDK in an esbuild bundle', () => {
  const newDirectory = scratch('esbuild')
  let cluster: Cluster

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1 })
  })
  after(() => cluster.close())

  for (const [topic, options] of Object.entries(BUNDLES)) {
    it(`produces and consumes with every codec: ${topic}`, async () => {
      const weir = await cluster.connect()
      await weir.admin.createTopic({ name: topic, partitions: 1, replicationFactor: 1 })
      for (const compression of CODEC_NAMES) {
        await weir.producer({ compression }).send({ topic, value: `package-${compression}${FILLER}` })
      }
      const cwd = newDirectory()
      const outfile = join(cwd, options.format === 'esm' ? 'handler.mjs' : 'handler.cjs')
      await build({
        stdin: { contents: PROGRAM, resolveDir: repoPath('.') },
        bundle: true,
        platform: 'node',
        outfile,
        logLevel: 'error',
        ...options
      })

      const { stdout, stderr } = await promisify(execFile)(process.execPath, [outfile, cluster.bootstrap[0]!, topic], {
        cwd,
        env: {},
        timeout: PROCESS_TIMEOUT_MS
      })

      const expected = ['package', 'bundle'].flatMap((writer) => CODEC_NAMES.map((codec) => `${writer}-${codec}`))
      expect(stdout.trim().split('\n')).to.deep.equal(expected)
      expect(stderr).to.equal('')
      const stored: string[] = []
      for await (const { value } of weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
        stored.push(Buffer.from(value!).toString().replace(FILLER, ''))
      }
      expect(stored).to.deep.equal(expected)
    })
  }
})
