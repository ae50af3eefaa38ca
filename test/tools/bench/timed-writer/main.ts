// A worker thread that writes one record at a time, so that the work of another client cannot delay its writes. It
// responds to every message with the duration of the slowest write since the previous one.

import { parentPort, workerData } from 'node:worker_threads'

import { connect } from '../../../../src/client/index.ts'

const { bootstrap, topic } = workerData as { readonly bootstrap: string[]; readonly topic: string }
const producer = (await connect({ bootstrap })).producer({ lingerMs: 0 })
let slowestMs = 0
let isReportDue = false
parentPort!.on('message', () => (isReportDue = true))
for (;;) {
  const sentMs = performance.now()
  await producer.send({ topic, value: 'x' })
  slowestMs = Math.max(slowestMs, performance.now() - sentMs)
  if (!isReportDue) continue
  parentPort!.postMessage(slowestMs)
  slowestMs = 0
  isReportDue = false
}
