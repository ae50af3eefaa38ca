// The compression thread of a simulated broker. It takes virtual time, in which other requests overtake the batch.

import { recompressInline } from '../../broker/wiring/compression-thread.ts'
import type { RecompressBatch } from '../../broker/replica/batch-recompression.ts'
import type { Random } from '../../src/ports.ts'
import { power, unit } from './links.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import type { World } from './world.ts'

/** Each batch takes between 0.2 and 200 ms. */
export function simRecompression(world: World, lifetime: ProcessLifetime): RecompressBatch {
  let random: Random | undefined
  return (batch, codec, level) =>
    new Promise((resolve) => {
      random ??= world.random.fork(`compression ${lifetime.node}`)
      world.after(0.2 * power(1_000, unit(random)), lifetime, 'compress', () => {
        resolve(recompressInline(batch, codec, level))
      })
    })
}
