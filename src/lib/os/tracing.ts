// The tracing channels of the SDK. While a channel has no subscribers, callers skip it.

import { tracingChannel } from 'node:diagnostics_channel'

export interface TraceChannel {
  readonly hasSubscribers: boolean
  /** Publishes `message` before `run` is called, and again when its promise settles. */
  tracePromise<T>(run: () => Promise<T>, message: object): Promise<T>
}

export const sendChannel = tracingChannel('weir:send') as unknown as TraceChannel
export const jobChannel = tracingChannel('weir:job') as unknown as TraceChannel
