// Tests when produce validation decompresses zstd natively, and that its limits still hold.

import { existsSync } from 'node:fs'

import { expect } from 'chai'

import { batchLimits } from '../../../../broker/replica/produce/produce.ts'
import { validationThread } from '../../../../broker/wiring/compression-thread.ts'
import { concat } from '../../../../src/lib/base/bytes.ts'
import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../../src/lib/base/features.ts'
import type { TopicConfig } from '../../../../src/lib/config/keys.ts'
import { loadNativePackage } from '../../../../src/lib/os/native-package.ts'
import { BATCH_HEADER_BYTES } from '../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { allowNativeZstd, nativeZstdDecoder } from '../../../../src/lib/records/codec-libraries.ts'
import { codecByName } from '../../../../src/lib/records/compression.ts'
import { LENIENT_BYTES_MAX } from '../../../../src/lib/records/lenient-zstd.ts'
import { loadNativeZstd } from '../../../../src/lib/records/native-zstd.ts'
import { OVER_ALLOWANCE, validateProduceBatch } from '../../../../src/lib/records/validate.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { unreadableBatch } from '../../../support/unreadable-batch.ts'

const zstd = codecByName('zstd')!
const CONFIG = {
  'cleanup.policy': 'delete',
  'compression.type': 'producer',
  'max.message.bytes': 2 ** 20,
  'max.decompressed.message.bytes': Infinity,
  'message.timestamp.type': 'LogAppendTime'
} as TopicConfig

function limitsOf(config: Partial<TopicConfig> = {}, featureLevel: number = FEATURE_LEVELS.lenientZstd) {
  const partition = { config: { ...CONFIG, ...config }, needsKeys: false }
  return batchLimits(partition, new FakeTime(), undefined, { featureLevel })
}

describe('native zstd', () => {
  it('is loaded if the host has it', function () {
    const isInNode = process.versions['zstd'] !== undefined
    const hasLibrary = isInNode || existsSync('/usr/lib/x86_64-linux-gnu/libzstd.so.1')
    if (process.platform !== 'linux' || !hasLibrary || loadNativePackage('koffi') === undefined) this.skip()
    expect(loadNativeZstd()?.compress).to.be.a('function')
    // A distribution may link Node.js to its own, older library.
    if (process.versions['zstd'] === '1.5.7') expect(loadNativeZstd()?.decompress).to.be.a('function')
  })
})

describe('native validation of zstd', () => {
  before(function () {
    // A simulation may have run in this process before.
    allowNativeZstd(true)
    if (nativeZstdDecoder() === undefined) this.skip()
  })

  it('accepts a frame that the readers reject, also in a worker thread', async () => {
    expect(validateProduceBatch(unreadableBatch(), limitsOf())).to.equal(undefined)
    expect(validateProduceBatch(unreadableBatch(), limitsOf({ 'compression.type': 'zstd' }))).to.equal(undefined)
    expect(await validationThread()(unreadableBatch(), limitsOf())).to.equal(undefined)
  })

  it('is not used before every broker can skip such a frame, or if the records must be read', () => {
    for (const limits of [
      limitsOf({}, FEATURE_LEVELS.lenientZstd - 1),
      limitsOf({ 'cleanup.policy': 'compact,delete' }),
      limitsOf({ 'compression.type': 'uncompressed' })
    ]) {
      expect(validateProduceBatch(unreadableBatch(), limits)?.code).to.equal(ErrorCode.INVALID_RECORD)
    }
  })

  it('leaves large batches and several frames to the strict decoder', () => {
    const record = (bytes: number) => ({ key: null, value: new Uint8Array(bytes), headers: [], timestamp: 0 })
    expect(validateProduceBatch(buildBatch([record(LENIENT_BYTES_MAX)], { codec: zstd }), limitsOf())).to.equal(
      undefined
    )
    const records = buildBatch([record(1), record(1), record(1)]).subarray(BATCH_HEADER_BYTES)
    const frame = concat([zstd.compress(records.subarray(0, 5)), zstd.compress(records.subarray(5))])
    expect(validateProduceBatch(unreadableBatch({ frame }), limitsOf())).to.equal(undefined)
  })

  it('still rejects invalid records and other corrupt frames, and respects the allowance', () => {
    const valid = unreadableBatch().subarray(BATCH_HEADER_BYTES)
    for (const frame of [zstd.compress(new Uint8Array(50)), valid.subarray(0, -1), valid.with(valid.length - 1, 0)])
      expect(validateProduceBatch(unreadableBatch({ frame }), limitsOf())?.code).to.equal(ErrorCode.INVALID_RECORD)
    expect(validateProduceBatch(unreadableBatch(), limitsOf(), { bytes: 100 })).to.equal(OVER_ALLOWANCE)
  })
})
