// Sends the requests of limit-cases.ts to Kafka and to Weir. They run one at a time, and are too large for the corpus.

import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { BulkAdmin, distinctCodes } from '../../support/admin-requests.ts'
import { LIMIT_CASES, type LimitCase } from './limit-cases.ts'
import type { BrokerAddresses } from './shrink.ts'
import { connectAs } from './users.ts'

const NAMES = new Map<number, string>(Object.entries(ErrorCode).map(([name, code]) => [code, name]))

async function outcomeOf(address: string, { send }: LimitCase, count: number): Promise<string> {
  const client = await connectAs(address, 'admin')
  try {
    const results = [await send(new BulkAdmin(client), count)].flat()
    return distinctCodes(results)
      .map((code) => NAMES.get(code) ?? code)
      .join('+')
  } catch (error) {
    if (String(error).includes('the connection is closed')) return 'closed'
    throw error
  } finally {
    client.close()
  }
}

/** Prints a line for each request, and returns the number of requests with an unexpected outcome. */
export async function compareLimits(addresses: BrokerAddresses, print: (line: string) => void): Promise<number> {
  let failed = 0
  for (const one of LIMIT_CASES) {
    for (const excess of [0, 1] as const) {
      const count = one.limit + excess
      const kafka = await outcomeOf(addresses.kafka, one, count)
      const weir = await outcomeOf(addresses.weir, one, count)
      print(`${count} ${one.what}: ${kafka === weir ? weir : `Kafka ${kafka}, Weir ${weir}`}`)
      if (kafka === one.kafka[excess] && weir === one.weir[excess]) continue
      print(`  DIFFERENCE: expected Kafka ${one.kafka[excess]}, Weir ${one.weir[excess]}`)
      failed++
    }
  }
  print(
    `${2 * LIMIT_CASES.length - failed} of ${2 * LIMIT_CASES.length} requests at and past a limit had the expected outcome`
  )
  return failed
}
