// The form of a bucket's compatibility sample.

import type { Weir } from '../../../src/client/types.ts'
import { contents } from '../../tools/sim/features/bucket/restore-scenario.ts'

export const BUCKET_SAMPLES = 'test/fixtures/bucket'
/** A gzipped JSON object that maps each key to its content in base64. */
export const OBJECTS_FILE = 'objects.json.gz'
export const CONTENT_FILE = 'content.txt'

/** Lists the committed records, group position, excluded topic and dead jobs of a sample's cluster. */
export async function describeContent(weir: Weir): Promise<string> {
  const lines = await contents(weir, 'plain', 'tiered', 'kept', 'paged')
  const consumer = weir.consumer({ group: 'g', topics: ['plain'], from: 'start', autoCommit: false })
  lines.push(`group g resumes at ${(await consumer.poll(20_000))[0]?.offset}`)
  await consumer.close()
  for (const { offset } of await weir.admin.offsets('excluded', 'end')) lines.push(`excluded ends at ${offset}`)
  for (const { offset } of (await weir.admin.listJobs('q', { state: 'dead' })).jobs) lines.push(`job ${offset} is dead`)
  return `${lines.join('\n')}\n`
}
