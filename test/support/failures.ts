// Captures expected errors so that tests can assert on them.

/** Returns the rejection reason of `promise`. Throws if the promise resolves. */
export async function failureOf(promise: Promise<unknown>): Promise<unknown> {
  let value: unknown
  try {
    value = await promise
  } catch (error) {
    return error
  }
  throw new Error(`expected a rejection, but the promise resolved with ${String(value)}`)
}

/** Returns the error that `call` throws. Throws if `call` returns normally. */
export function throwing(call: () => unknown): unknown {
  let value: unknown
  try {
    value = call()
  } catch (error) {
    return error
  }
  throw new Error(`expected an error, but the call returned ${String(value)}`)
}
