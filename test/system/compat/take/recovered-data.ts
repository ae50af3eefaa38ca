// Fills a cluster with the traces of recoveries that format version 5 added: a restored topic, and an accepted loss.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { batchBytes } from '../../../../src/lib/records/batch.ts'
import type { Weir } from '../../../../src/client/types.ts'
import { until } from './until.ts'

/** A topic whose only replica is on broker 1. */
export const CORRUPT_TOPIC = 'corrupt'

/** Restores a copy of `topic` from the backup. */
export async function fillRestored({ admin }: Weir, topic: string): Promise<void> {
  await admin.restoreTopic(topic, { newName: 'restored' })
  await admin.waitForRestore({ topic: 'restored' })
}

/** Changes the last byte of the first batch, in the data directory of a stopped cluster. */
export function corruptFirstBatch(data: string): void {
  const path = join(data, 'broker-1', `${CORRUPT_TOPIC}-0`, '00000000000000000000.log')
  const bytes = readFileSync(path)
  bytes[batchBytes(bytes, 0) - 1]! ^= 0xff
  writeFileSync(path, bytes)
}

export async function acceptCorruption({ admin }: Weir): Promise<void> {
  const accept = () => admin.acceptLoss({ topic: CORRUPT_TOPIC, partition: 0 }, 0)
  await until('the loss is accepted', async () => (await accept()).ranges.length > 0)
}
