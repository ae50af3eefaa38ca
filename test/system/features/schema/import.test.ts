// Imports one cluster's registry into another's, through its REST API.

import { spawn } from 'node:child_process'
import { once } from 'node:events'

import { expect } from 'chai'

import { noop } from '../../../../src/lib/base/async.ts'
import { externalRegistry } from '../../../../src/client/schema/external-registry.ts'
import { importSchemas } from '../../../../src/client/schema/import/import-schemas.ts'
import { registryError } from '../../../../src/client/schema/registry-error.ts'
import type { ExternalRegistry, SchemaRegistry, SchemaVersion } from '../../../../src/client/schema/registry-types.ts'
import { startCluster } from '../../../../src/testing/cluster.ts'
import { builtPath } from '../../../support/paths.ts'
import { startProxy } from './registry-proxy.ts'
import { avro, contentsOf, fillRegistry } from './sample-registry.ts'

const COMPLETE = { subjects: 6, imported: 7, unchanged: 0, deleted: 3, levels: 2, problems: [], warnings: [] }
const UNCHANGED = { ...COMPLETE, imported: 0, unchanged: 7, deleted: 0, levels: 0 }

describe('importing a schema registry @slow', function () {
  this.timeout(120_000)
  const clusters: Awaited<ReturnType<typeof startCluster>>[] = []
  let source: ExternalRegistry
  let target: SchemaRegistry
  let expected: unknown

  async function start(): Promise<SchemaRegistry> {
    clusters.push(await startCluster({ controllers: 1, brokers: 1 }))
    return (await clusters.at(-1)!.connect()).schemas
  }
  before(async () => {
    const original = await start()
    await fillRegistry(original)
    expected = await contentsOf(original)
    source = externalRegistry({ url: clusters[0]!.schemaRegistry })
  })
  beforeEach(async () => {
    target = await start()
  })
  afterEach(() => clusters.pop()!.close())
  after(async () => {
    await clusters.pop()!.close()
    source.close()
  })

  /** Returns the source with every version changed by `change`. */
  const changed = (change: (version: SchemaVersion) => SchemaVersion): SchemaRegistry => ({
    ...source,
    getVersion: async (...args) => change(await source.getVersion(...args)),
    async *scanSchemas(options) {
      for await (const version of source.scanSchemas(options)) yield change(version)
    }
  })

  it('keeps ids, versions, deletions and levels, as its dry run predicts', async () => {
    expect(await importSchemas(source, target, { dryRun: true })).to.deep.equal(COMPLETE)
    expect(await target.listSubjects({ deleted: true })).to.deep.equal([])
    expect(await importSchemas(source, target)).to.deep.equal(COMPLETE)
    expect(await contentsOf(target)).to.deep.equal(expected)
    const reprinted = changed((one) => ({ ...one, schema: ` ${one.schema}` }))
    expect(await importSchemas(reprinted, target)).to.deep.equal(UNCHANGED)
    expect(await target.register('new', avro('New'))).to.include({ id: 7 })
  })

  it('copies schemas that it cannot parse, with a warning', async () => {
    const broken = changed((one) => ({ ...one, schema: `?${one.schema}` }))
    const { problems, warnings } = await importSchemas(broken, target)
    expect(problems).to.deep.equal([])
    expect(warnings[0]!.message).to.include('copied verbatim')
    expect(await importSchemas(broken, target)).to.deep.equal(UNCHANGED)
  })

  it('restores the mode after an interruption, reserves the remaining ids, and continues', async () => {
    const abort = new AbortController()
    const onProgress = (done: number) => {
      if (done === 2) abort.abort(new Error('interrupted'))
    }
    expect(await importSchemas(source, target, { signal: abort.signal, onProgress }).catch(String)).to.include(
      'interrupted'
    )
    expect(await target.register('new', avro('New'))).to.include({ id: 7 })
    const result = await importSchemas(source, target)
    expect(result).to.deep.include({ imported: 5, unchanged: 2, deleted: 3, problems: [] })
    expect(result.warnings.map(({ code }) => code)).to.deep.equal(['local'])
    expect(await target.getConfig()).to.include({ compatibility: 'BACKWARD' })
  })

  it('restores the mode after Ctrl-C while the source hangs, and explains the mode that SIGKILL leaves', async () => {
    const stopImport = async (signal: NodeJS.Signals) => {
      const proxy = await startProxy(source.url, ({ url }) => {
        if (!url!.startsWith('/subjects/orders/versions/')) return undefined
        child.kill(signal)
        return new Promise(noop)
      })
      const args = ['schema', 'import', '--from', proxy.url, '--bootstrap', clusters[1]!.bootstrap.join()]
      const child = spawn(process.execPath, [builtPath('src/cli/main.ts'), ...args])
      let errors = ''
      child.stderr.on('data', (chunk) => (errors += String(chunk)))
      await once(child, 'close').finally(() => proxy.close())
      return errors
    }
    expect(await stopImport('SIGINT')).to.include('the import was interrupted')
    expect(await target.getMode()).to.equal('READWRITE')
    await target.deleteSubject('machine')
    await target.deleteSubject('machine', { permanent: true })
    await stopImport('SIGKILL')
    const { problems, warnings } = await importSchemas(source, target)
    expect([problems, await contentsOf(target)]).to.deep.equal([[], expected])
    expect(warnings[0]?.message).to.include('weir schema config --mode READWRITE')
  })

  it('reports an id or a version that is another schema, and leaves the target its own', async () => {
    await target.register('orders', avro('Own'))
    await target.register('part', avro('Own'))
    for (const dryRun of [true, false]) {
      const { problems } = await importSchemas(source, target, { dryRun })
      expect(problems.map(({ code, subject }) => `${code} ${subject}`)).to.have.members([
        'conflict orders',
        'conflict __proto__',
        'conflict part',
        'reference machine'
      ])
    }
    for (const subject of ['orders', 'part']) expect((await target.getVersion(subject, 1)).schema).to.include('Own')
  })

  it('reports contexts, unreadable rules and oversized schemas, and copies the rest', async () => {
    const unusual: SchemaRegistry = {
      ...changed((one) => ({
        ...one,
        ...(one.id === 4 && { schema: ' '.repeat(1_100_000) }),
        ...(one.id === 2 && { unsupported: ['ruleSet'] })
      })),
      listSubjects: async (options) => [...(await source.listSubjects(options)), ':.other:orders']
    }
    const { imported, problems } = await importSchemas(unusual, target)
    expect(problems.map(({ code, subject }) => `${code} ${subject}`)).to.deep.equal([
      'unsupported :.other:orders',
      'unsupported orders',
      'rejected json'
    ])
    expect(imported).to.equal(5)
  })

  it('keeps a deleted version that a live one references', async () => {
    const revived: SchemaRegistry = {
      ...source,
      getVersion: (subject, version, options) =>
        source.getVersion(subject, version, subject === 'machine' ? { deleted: true } : options)
    }
    const { problems, warnings } = await importSchemas(revived, target)
    expect([problems, warnings.map(({ subject }) => subject)]).to.deep.equal([[], ['part']])
  })

  it('reads a source that has no listing, and deletes no version that a listing merely omits', async () => {
    const withoutListing = () => {
      throw registryError(404, 'not found')
    }
    expect(await importSchemas({ ...source, scanSchemas: withoutListing }, target)).to.deep.equal(COMPLETE)
    const scanSchemas: SchemaRegistry['scanSchemas'] = (options) =>
      source.scanSchemas(options?.deleted === true ? options : { limit: 1 })
    expect(await importSchemas({ ...source, scanSchemas }, target)).to.deep.equal(UNCHANGED)
    expect(await contentsOf(target)).to.deep.equal(expected)
  })
})
