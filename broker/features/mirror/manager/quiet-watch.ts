// Remembers since when the source's end offsets have not changed. Record timestamps cannot tell, as producers set them.

import type { SourceMetadata } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import type { ManagedMirror } from './managed-mirror.ts'
import { readOffsets } from './source-offsets.ts'
import { selectTopics } from './topic-selection.ts'

export class QuietWatch {
  /** By the id of the copy. */
  readonly #topics = new Map<string, { readonly ends: string; readonly sinceMs: number }>()

  /** Records ends that were read before `nowMs`. Returns the time at which they were first seen. */
  observe(copyId: string, offsets: readonly number[], nowMs: number): number {
    const ends = offsets.join()
    if (this.#topics.get(copyId)?.ends !== ends) this.#topics.set(copyId, { ends, sinceMs: nowMs })
    return this.#topics.get(copyId)!.sinceMs
  }

  /** Reads the ends in the background, so that the promotion of an idle source need not wait. */
  async sample(managed: ManagedMirror, catalog: SourceMetadata | undefined): Promise<void> {
    const { clock, image } = managed.deps
    for (const id of this.#topics.keys()) if (!image().topics.has(id)) this.#topics.delete(id)
    const copied = selectTopics(image(), managed.mirror(), catalog).filter(({ copy, original }) => copy && original)
    const originals = copied.map(({ original }) => original!)
    const read = await resultOf(readOffsets(managed.source, originals, 'end'))
    for (const { copy, name } of copied) {
      const ends = read.ok ? read.value.get(name) : undefined
      if (ends?.ok) this.observe(copy!.id, ends.value, clock.monotonicMs())
    }
  }
}
