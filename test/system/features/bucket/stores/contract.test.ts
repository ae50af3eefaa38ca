// Checks that real stores behave as the ObjectStore port promises.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { probeBucket } from '../../../../../src/lib/archive/bucket-probe.ts'
import { forEachYielding } from '../../../../../src/lib/base/async.ts'
import { DUMMY_AWS_ENV } from '../../../../support/object-servers.ts'
import { BUCKET_PORTS, keysOf, storeFailure, useBuckets } from '../../../../support/real-bucket.ts'
import { scratch } from '../../../../support/scratch.ts'
import { describeOnStores } from './stores.ts'

describeOnStores('a bucket', (server, kind) => {
  const open = useBuckets()
  const newDir = scratch('credentials')

  it('returns whole objects and ranges, and tells a missing object from a short one', async () => {
    const bucket = open(server())
    const content = randomBytes(9_000_000)
    await bucket.put('large/object', [content.subarray(0, 10), content.subarray(10)])
    expect(await bucket.get('large/object', (bytes) => content.equals(bytes))).to.equal(true)
    for (const [position, length] of [
      [0, 1],
      [5_000_000, 4_000_000],
      [0, content.length]
    ] as const) {
      const expected = content.subarray(position, position + length)
      expect(await bucket.get('large/object', (bytes) => expected.equals(bytes), { position, length })).to.equal(true)
    }
    expect(await storeFailure(bucket.get('large/other', String))).to.match(/^missing/)
    const beyond = { position: content.length - 1, length: 2 }
    expect(await storeFailure(bucket.get('large/object', String, beyond))).to.match(/^corrupt/)
    expect(await storeFailure(bucket.get('large/../../outside', String))).to.include('invalid key')
  })

  it('lists and deletes more keys than one request holds', async () => {
    const bucket = open(server())
    const keys = Array.from({ length: 1_100 }, (_, index) => `many/${['a/', 'a-b/c/', 'b/'][index % 3]}${index}`).sort()
    const put = (key: string) => bucket.put(key, Buffer.from(key))
    await forEachYielding(BUCKET_PORTS.timers, [...keys, 'many/top', 'many-more/x'], 8, put)
    expect(await keysOf(bucket, 'many/')).to.deep.equal([...keys, 'many/top'])
    expect(await keysOf(bucket, 'many/', true)).to.deep.equal(['many/a-b/', 'many/a/', 'many/b/', 'many/top'])
    const sizes: [string, number][] = []
    for await (const page of bucket.listSizes('many/')) sizes.push(...page)
    expect(new Map(sizes)).to.deep.equal(new Map([...keys, 'many/top'].map((key) => [key, key.length])))
    await bucket.delete([...keys, 'many/never/stored'])
    expect(await keysOf(bucket, 'many/')).to.deep.equal(['many/top'])
    expect(await keysOf(bucket, 'none/')).to.deep.equal([])
  })

  it('passes the probe, which leaves nothing behind', async () => {
    const bucket = open(server())
    const steps = await probeBucket(BUCKET_PORTS, bucket, 'probes/')
    expect(steps.map(({ fault, step }) => fault ?? step)).to.deep.equal(['put', 'range', 'list', 'delete'])
    expect(await keysOf(bucket, 'probes/')).to.deep.equal([])
  })

  if (kind === 'directory') return

  it('reports wrong credentials, and recovers when their file is replaced', async () => {
    const file = join(newDir(), 'credentials')
    const write = (secret: string) =>
      writeFileSync(
        file,
        `[default]\naws_access_key_id=${DUMMY_AWS_ENV.AWS_ACCESS_KEY_ID}\naws_secret_access_key=${secret}\n`
      )
    Object.assign(process.env, { AWS_ACCESS_KEY_ID: '', AWS_SHARED_CREDENTIALS_FILE: file, AWS_CONFIG_FILE: file })
    const bucket = open(server())
    write('dummy-outdated-secret')
    expect(await storeFailure(bucket.put('rotated', Buffer.from('x')))).to.match(/^denied: .*credentials are wrong/)
    expect(bucket.fault).to.include({ operation: 'put', code: 'denied' })
    write(DUMMY_AWS_ENV.AWS_SECRET_ACCESS_KEY)
    await bucket.put('rotated', Buffer.from('x'))
    expect(bucket.fault).to.equal(undefined)
  })
})
