// Keeps the buffers of a broker's tier transfers and verifications within their share of the memory budget.

const TRANSFERS_MAX = 16
const SMALL_UPLOAD_BYTES = 4 * 1024 * 1024

export type TierSlots = Readonly<Record<'uploads' | 'checks', Pick<TransferSlots, 'run'>>>

/**
 * Divides tiering's 13/32 of `MemoryBudget.remoteTransferBytes`, so that neither the checks before a deletion nor small
 * uploads wait for large uploads. At the maximum, two large uploads fit.
 */
export function tierSlots(remoteTransferBytes: number): TierSlots {
  const slots = (share: number) => new TransferSlots((remoteTransferBytes * share) / 32)
  const small = slots(1)
  const large = slots(10)
  return {
    uploads: { run: (needed, transfer) => (needed <= SMALL_UPLOAD_BYTES ? small : large).run(needed, transfer) },
    checks: slots(2)
  }
}

/** Transfers start in the order of their arrival. Each task of a partition has at most one waiting. */
export class TransferSlots {
  readonly #bytesMax: number
  readonly #waiting = new Set<{ readonly bytes: number; start(): void }>()
  #bytes = 0
  #running = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /** Runs `transfer` once there is room for its buffers of `bytes`. One transfer can always run. */
  async run<T>(bytes: number, transfer: () => Promise<T>): Promise<T> {
    await new Promise<void>((start) => {
      this.#waiting.add({ bytes, start })
      this.#admit()
    })
    try {
      return await transfer()
    } finally {
      this.#bytes -= bytes
      this.#running--
      this.#admit()
    }
  }

  #admit(): void {
    for (const next of this.#waiting) {
      if (this.#running === TRANSFERS_MAX || (this.#running > 0 && this.#bytes + next.bytes > this.#bytesMax)) return
      this.#waiting.delete(next)
      this.#bytes += next.bytes
      this.#running++
      next.start()
    }
  }
}
