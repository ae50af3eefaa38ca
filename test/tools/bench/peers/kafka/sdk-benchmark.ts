// Compares each system with its own client: Weir's SDK on Weir, and the Java client on Kafka.

import type { Benchmark } from './benchmark.ts'
import type { BenchmarkMetrics, KafkaClients } from './clients.ts'
import type { ReadPass } from './sdk-reader.ts'
import { produceWithSdk, readWithSdk, type SdkTarget } from './sdk.ts'
import { flushPageCache, withTopic } from './topics.ts'

const RECORD_BYTES = 1024
const BATCH_BYTES = 131_072
const LINGER_MS = 5
/** Both clients read the topic this many times before the timed passes, so that their JIT compilers have run. */
const WARM_UP_PASSES = 2
const PASSES = WARM_UP_PASSES + 3

export function sdkBenchmark(clients: KafkaClients, records: number): Benchmark {
  return {
    title: "Weir's SDK on Weir and the Java client on Kafka, RF 3, 128 KiB batches: neither fsyncs",
    metrics: [
      { key: 'produce', unit: 'MB/s produced', ratio: { least: 1 } },
      { key: 'consume', unit: 'MB/s consumed', ratio: { least: 1 } },
      { key: 'batches', unit: 'MB/s consumed, with `batches()` on Weir', ratio: { least: 1 } }
    ],
    run: (side) =>
      withTopic(side, { partitions: 6, replicas: 3, durability: 'page cache' }, async (topic) => ({
        values: await (side.sdk === undefined
          ? runJava(clients, side.bootstrap, topic, records)
          : runSdk(side.sdk, topic, records))
      }))
  }
}

async function runJava(
  clients: KafkaClients,
  bootstrap: string,
  topic: string,
  records: number
): Promise<BenchmarkMetrics> {
  const properties = ['acks=all', `batch.size=${BATCH_BYTES}`, `linger.ms=${LINGER_MS}`]
  const { mibPerSecond } = await clients.produce(bootstrap, topic, { records, bytes: RECORD_BYTES, properties })
  await flushPageCache()
  const passes: ReadPass[] = []
  while (passes.length < PASSES) {
    const pass = await clients.client('read', bootstrap, topic, String(records))
    passes.push({ records: pass['records']!, bytes: pass['bytes']!, seconds: pass['seconds']! })
  }
  // The Java client has only `poll`, so both methods of the SDK are compared with it.
  const consume = mbPerSecondOf(passes, records)
  return { produce: mibPerSecond! * 1.048576, consume, batches: consume }
}

async function runSdk(sdk: SdkTarget, topic: string, records: number): Promise<BenchmarkMetrics> {
  const options = { records, 'record-bytes': RECORD_BYTES, 'batch-bytes': BATCH_BYTES, linger: LINGER_MS }
  const flags = Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)])
  const produce = await produceWithSdk(sdk, topic, ...flags)
  await flushPageCache()
  const polled = await readWithSdk(sdk, topic, { method: 'poll', passes: PASSES, records })
  const batched = await readWithSdk(sdk, topic, { method: 'batches', passes: PASSES, records })
  return {
    produce,
    consume: mbPerSecondOf(polled, records),
    ...(batched.length > 0 && { batches: mbPerSecondOf(batched, records) })
  }
}

/** Returns the throughput of the timed passes. Throws unless each of them read all the data. */
function mbPerSecondOf(passes: readonly ReadPass[], expected: number): number {
  const timed = passes.slice(WARM_UP_PASSES)
  for (const { bytes, records } of timed) {
    if (records === expected && bytes === expected * RECORD_BYTES) continue
    throw new Error(`read ${records} records with ${bytes} bytes, expected ${expected} of ${RECORD_BYTES} bytes each`)
  }
  return (timed.length * expected * RECORD_BYTES) / 1e6 / timed.reduce((sum, { seconds }) => sum + seconds, 0)
}
