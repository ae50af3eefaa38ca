// Simulates a broker's compression thread. Compression takes virtual time, so other requests can overtake the batch.

import { recompressInline } from '../../../broker/wiring/compression-thread.ts'
import type { RecompressBatch } from '../../../broker/replica/produce/batch-recompression.ts'
import type { Random } from '../../../src/lib/ports.ts'
import { power, unit } from './links.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import type { World } from './world.ts'

/** Returns a recompression function that takes between 0.2 and 200 ms per batch. */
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
