// Tells a consumer which transactions have sent records since a given moment. The state is shared by the whole process,
// because a transaction names its consumer only in `commitOffsets`, and the two may have different connections.

let sendCount = 0
/** For each open transaction, the value of `sendCount` after its latest send. */
const latestSends = new Map<object, number>()

export function noteSend(transaction: object): void { latestSends.set(transaction, ++sendCount) }

export function forgetSends(transaction: object): void { latestSends.delete(transaction) }

/** The current moment, for `sendersSince`. */
export function sendMark(): number { return sendCount }

export function sendersSince(mark: number): readonly object[] {
  return [...latestSends].filter(([, latest]) => latest > mark).map(([transaction]) => transaction)
}
