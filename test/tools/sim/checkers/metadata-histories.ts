// Checks that all controllers have the same metadata history at the same offset.

import { isDeepStrictEqual } from 'node:util'

import type { HistoryRecord } from '../../../../src/lib/metadata/records.ts'
import type { ObservedCluster } from './observed-cluster.ts'

/** Only every n-th offset is compared, plus the final state. A difference lasts, so it is found at a later offset. */
const COMPARE_ONE_IN = 20

interface ObservedController {
  readonly image: { readonly offset: number }
  readonly history: { records(): readonly HistoryRecord[] }
}

export class MetadataHistories {
  readonly #world: Pick<ObservedCluster['world'], 'fail'>
  /** The first history that was seen at each offset. The lists share their entries. */
  readonly #histories = new Map<number, readonly HistoryRecord[]>()
  readonly #checkedImages = new WeakSet<object>()

  constructor(world: Pick<ObservedCluster['world'], 'fail'>) {
    this.#world = world
  }

  check(name: string, { image, history }: ObservedController, always = false): void {
    if (!always && (image.offset % COMPARE_ONE_IN !== 0 || this.#checkedImages.has(image))) return
    this.#checkedImages.add(image)
    const records = history.records()
    const known = this.#histories.get(image.offset) ?? records
    this.#histories.set(image.offset, known)
    if (isDeepStrictEqual(known, records)) return
    this.#world.fail(
      'histories',
      `M15: the history of ${name} at offset ${image.offset} differs from other controllers`
    )
  }
}
