// Provides the temporary cluster of a drill, and removes it when the drill finishes or is interrupted.

import { noop } from '../lib/base/async.ts'
import { weirError } from '../lib/base/error-code.ts'
import { countText } from '../lib/base/quantities.ts'
import type { CommandRun } from './command-run.ts'
import { LocalCluster, type LocalClusterOptions } from './local/local-cluster.ts'

/** `use` must stop waiting for the drill when `interrupted` rejects. */
export async function withDrillCluster<T>(
  run: CommandRun,
  options: Omit<LocalClusterOptions, 'data' | 'port' | 'signal'>,
  use: (cluster: LocalCluster, interrupted: Promise<never>) => Promise<T>
): Promise<T> {
  const { brokers, controllers } = options
  run.note(`starting ${countText(controllers, 'controller')} and ${brokers} brokers`)
  const stop = new AbortController()
  const removeHandler = run.io.onInterrupt(() => {
    stop.abort()
  }, 'withParent')
  // A drill must not write to the bucket of the real cluster on whose machine it runs.
  const cluster = await LocalCluster.start({ bucket: { url: '' }, ...options, port: 'free', signal: stop.signal })
  const interrupted = new Promise<never>((_resolve, reject) => {
    stop.signal.addEventListener('abort', () => {
      reject(weirError('REQUEST_TIMED_OUT', 'the drill was interrupted', 'run the drill again'))
    })
  })
  // `use` reports the rejection.
  interrupted.catch(noop)
  try {
    return await use(cluster, interrupted)
  } finally {
    removeHandler()
    cluster.killAll()
    await cluster.close()
  }
}
