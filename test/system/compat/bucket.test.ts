// Restores a cluster from the bucket of each format version.

import { readdirSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

import { expect } from 'chai'

import { repoPath } from '../../support/paths.ts'
import { restore, restoreScenario } from '../../tools/sim/features/bucket/restore-scenario.ts'
import { BUCKET_SAMPLES, CONTENT_FILE, describeContent, OBJECTS_FILE } from './bucket-sample.ts'

const COPY_URL = 's3://other/copy'

describe('a bucket', function () {
  this.timeout(120_000)

  for (const version of readdirSync(repoPath(BUCKET_SAMPLES))) {
    const read = (name: string) => readFileSync(repoPath(BUCKET_SAMPLES, version, name))

    it(`of format ${version} is restored in full from a copy at another URL`, () => {
      const objects = JSON.parse(gunzipSync(read(OBJECTS_FILE)).toString()) as Record<string, string>
      const content = read(CONTENT_FILE).toString()
      return restoreScenario({ brokers: 1, seed: 2 }, async ({ store, weir }) => {
        for (const [key, text] of Object.entries(objects))
          store.objects.set(`${COPY_URL}/${key}`, new Uint8Array(Buffer.from(text, 'base64')))
        await restore(weir, { from: COPY_URL })
        expect(await describeContent(weir)).to.equal(content)
      })
    })
  }
})
