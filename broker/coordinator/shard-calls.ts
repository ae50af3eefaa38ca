// The only way for a request to reach a coordinator shard. An unexpected error may leave the shard half changed, so it
// fails the request and has the shard loaded again from its log.

import type { Fault, Result } from '../../src/base/error-code.ts'

/** `refused` turns an error into the result of the request. */
export interface ShardHandle<S> {
  call<T>(use: (shard: S) => T, onError: (reason: Fault) => T): T
  /** Calls `use` in this turn. Also resolves when the shard fails while the request waits. */
  callAsync<T>(use: (shard: S) => Promise<T>, onError: (reason: Fault) => T): Promise<T>
}

export function callShard<S, T>(
  found: Result<ShardHandle<S>>,
  use: (shard: S) => T,
  onError: (reason: Fault) => NoInfer<T>
): T {
  return found.ok ? found.value.call(use, onError) : onError(found.fault)
}

export function callShardAsync<S, T>(
  found: Result<ShardHandle<S>>,
  use: (shard: S) => Promise<T>,
  onError: (reason: Fault) => NoInfer<T>
): Promise<T> {
  return found.ok ? found.value.callAsync(use, onError) : Promise.resolve(onError(found.fault))
}

/** For requests whose result is the error itself. */
export function asFault(reason: Fault): Fault {
  return reason
}
