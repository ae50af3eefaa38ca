// A thread with one worker, whose handler blocks on its first attempt. It posts the result of each settlement.

import { parentPort, workerData } from 'node:worker_threads'

import { connect } from '../../../../../src/client/index.ts'

export interface BlockedWorkerData {
  readonly blockMs: number
  readonly bootstrap: readonly string[]
  readonly name: string
}

const { blockMs, bootstrap, name } = workerData as BlockedWorkerData
const weir = await connect({ bootstrap })
weir.worker(
  {
    topics: [name],
    group: name,
    onSettled: ({ error, job }) => parentPort!.postMessage([job.attempt, error?.message], [])
  },
  ({ attempt }) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, attempt === 1 ? blockMs : 0)
)
