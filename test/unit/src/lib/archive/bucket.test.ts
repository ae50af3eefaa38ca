// Tests the deadline of a bucket's requests, its URL, and the paging of a directory.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { Bucket } from '../../../../../src/lib/archive/bucket.ts'
import { decodeObject, encodeObject } from '../../../../../src/lib/archive/envelope.ts'
import { damageCodeOf } from '../../../../../src/lib/archive/object-checks.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { bucketUrlFault } from '../../../../../src/lib/base/bucket-url.ts'
import { parseValue } from '../../../../../src/lib/config/key.ts'
import { REMOTE_KEYS } from '../../../../../src/lib/config/remote-keys.ts'
import { DirectoryStore } from '../../../../../src/lib/os/object-store/directory-store.ts'
import { asStoreError } from '../../../../../src/lib/os/object-store/s3-errors.ts'
import { ObjectStoreError, type ObjectStore } from '../../../../../src/lib/ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { BUCKET_PORTS, storeFailure } from '../../../../support/real-bucket.ts'
import { scratch } from '../../../../support/scratch.ts'

describe('a bucket', () => {
  const newDir = scratch('bucket')

  it('aborts a hung upload, and keeps reporting it while other operations succeed', async () => {
    const time = new FakeTime()
    const signals = [] as AbortSignal[]
    const store: Partial<ObjectStore> = {
      put: (_key, _parts, signal) => {
        if (signals.push(signal) === 2) throw new ObjectStoreError('unavailable', 'HTTP 503')
        return new Promise(noop)
      },
      delete: () => Promise.resolve()
    }
    const ports = { ...BUCKET_PORTS, clock: time, timers: time, openObjectStore: () => store as ObjectStore }
    const config = { 'remote.storage.endpoint': '', 'remote.storage.region': '', 'remote.storage.timeout.ms': 500 }
    const bucket = new Bucket(ports, config, 's3://b/p/')
    expect(await time.result(storeFailure(bucket.put('k', [])))).to.equal(
      'timeout: cannot put s3://b/p/k: timed out after remote.storage.timeout.ms=500 without progress'
    )
    expect(signals.map(({ aborted }) => aborted)).to.deep.equal([true])
    await bucket.delete(['k'])
    expect(bucket.fault).to.include({ operation: 'put', code: 'timeout' })
    expect(await time.result(storeFailure(bucket.put('k', [])))).to.match(
      /^timeout: .*=500 without progress; .*HTTP 503$/
    )
  })

  it('tells an object of a newer format from a corrupt one, whatever the message says', async () => {
    const time = new FakeTime()
    const format = { kind: 'test', version: 1, write: noop, read: noop }
    const store: Partial<ObjectStore> = {
      get: (key) =>
        key === 'newer'
          ? Promise.resolve(encodeObject({ ...format, version: 2 }, undefined))
          : Promise.reject(new ObjectStoreError('corrupt', 'upgrade Weir'))
    }
    const ports = { ...BUCKET_PORTS, clock: time, timers: time, openObjectStore: () => store as ObjectStore }
    const config = { 'remote.storage.endpoint': '', 'remote.storage.region': '', 'remote.storage.timeout.ms': 60_000 }
    const bucket = new Bucket(ports, config, 's3://b/p/')
    const damageOf = (key: string) =>
      time.result(bucket.get(key, (bytes) => decodeObject(format, bytes)).then(() => 'decoded', damageCodeOf))
    expect(await damageOf('newer')).to.equal(undefined)
    expect(await damageOf('other')).to.equal('corrupt')
  })

  it('counts the timeout from the last progress, and allows for the bytes in socket buffers', async () => {
    const time = new FakeTime()
    const stall = (_key: string, _content: unknown, _signal: AbortSignal, onProgress = noop) => {
      for (const delayMs of [400, 800, 1_200]) time.after(delayMs, onProgress)
      return new Promise<never>(noop)
    }
    const store: Partial<ObjectStore> = { put: stall, get: stall }
    const ports = { ...BUCKET_PORTS, clock: time, timers: time, openObjectStore: () => store as ObjectStore }
    const config = { 'remote.storage.endpoint': '', 'remote.storage.region': '', 'remote.storage.timeout.ms': 500 }
    const bucket = new Bucket(ports, config, 's3://b')
    const failsAfterMs = (request: Promise<unknown>, startMs = time.monotonicMs()) =>
      time.result(storeFailure(request).then(() => time.monotonicMs() - startMs))
    expect(await failsAfterMs(bucket.get('k', String))).to.equal(1_700)
    expect(await failsAfterMs(bucket.put('k', new Uint8Array(1_000)))).to.equal(1_700)
    expect(await failsAfterMs(bucket.put('k', new Uint8Array(8 * 2 ** 20)))).to.equal(2_700)
  })

  it('does not blame the endpoint for a certificate or a token file', () => {
    expect(asStoreError({ code: 'DEPTH_ZERO_SELF_SIGNED_CERT' }).message).to.include('NODE_EXTRA_CA_CERTS')
    expect(asStoreError({ code: 'ENOENT', syscall: 'open' }).message).to.include('credentials cannot be read (ENOENT)')
    expect(asStoreError({ code: 'EACCES', syscall: 'connect' }).message).to.include('remote.storage.endpoint')
  })

  it('accepts only plain URLs, and does not repeat a password', () => {
    for (const url of ['s3://b', 's3://b/p/q/', 'file:///var/my backups'])
      expect(bucketUrlFault(url)).to.equal(undefined)
    for (const url of ['s3://key:se/cret@b', 's3://b?key=cret', 'file://relative', 'file:///', 's3://b/../c', '/var']) {
      expect(bucketUrlFault(url)!.message).not.to.include('cret')
      const parsed = parseValue('url', REMOTE_KEYS['remote.storage.url'], url)
      expect(JSON.stringify(parsed)).to.include('expected s3://').and.not.include('cret')
    }
  })

  it('stores a file exactly, whether or not its size is a multiple of the block size', () => {
    const store = new DirectoryStore(pathToFileURL(newDir()).href)
    for (const size of [0, 2 ** 20 - 1, 2 ** 20, 2 ** 22 + 1]) {
      const content = randomBytes(size)
      store.put({ key: `k${size}`, bytes: Buffer.from(content) })
      expect(content.equals(store.get({ key: `k${size}`, range: undefined })), `${size} bytes`).to.equal(true)
    }
  })

  it('removes abandoned uploads on a deletion, and keeps those in progress', () => {
    const root = newDir()
    const deleteOne = () => new DirectoryStore(pathToFileURL(root).href).delete(['a/k'])
    expect(deleteOne, 'before the first upload').to.not.throw()
    const uploads = join(root, '.uploads')
    mkdirSync(uploads)
    for (const name of ['abandoned', 'running']) writeFileSync(join(uploads, name), 'records')
    utimesSync(join(uploads, 'abandoned'), 0, 0)
    deleteOne()
    expect(readdirSync(uploads)).to.deep.equal(['running'])
  })

  it('lists each file of a directory once, also if the earlier pages are deleted', () => {
    const store = new DirectoryStore(pathToFileURL(newDir()).href, 2)
    const keys = ['a-b/1', 'a/1', 'a/2/x', 'a/2/y', 'a/3', 'a0', 'b/1']
    for (const key of keys) store.put({ key, bytes: Buffer.from(key) })
    for (const deletes of [false, true]) {
      const listed: string[] = []
      for (let token: string | undefined = ''; token !== undefined;) {
        const page = store.list({ prefix: '', isShallow: false, token })
        listed.push(...page.keys)
        if (deletes) store.delete(page.keys)
        token = page.nextToken
      }
      expect(listed).to.deep.equal(keys)
    }
    expect(store.list({ prefix: '', isShallow: true, token: undefined }).keys).to.deep.equal([])
  })
})
