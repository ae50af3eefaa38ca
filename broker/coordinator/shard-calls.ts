// Guards every call that a request makes to a coordinator shard. An unexpected error may leave the shard's state
// inconsistent. After such an error, the request fails and the shard is reloaded from its log.

import type { Fault, Result } from '../../src/lib/base/error-code.ts'

/** Guarded access to a shard. In both methods, `onError` converts an error into the result of the request. */
export interface ShardHandle<S> {
  call<T>(use: (shard: S) => T, onError: (reason: Fault) => T): T
  /**
   * Calls `use` synchronously and awaits its promise. If the shard fails before that promise settles, this method
   * resolves with the result of `onError`.
   */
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

/** The `onError` callback for requests that return the error unchanged. */
export function asFault(reason: Fault): Fault {
  return reason
}
