// Reports the native add-ons that this client and the brokers run without. This module performs no I/O.

import type { AddOnName } from '../../lib/os/native-package.ts'
import { classify } from '../findings/catalog.ts'
import type { SetupObservation } from './doctor-observer.ts'
import { groupBy, type Assessment } from './findings.ts'
import { named } from './wording.ts'

/** docs/reference/platforms.md has the measurements. A later release may report an add-on that is not listed here. */
const COSTS: Readonly<Record<string, string>> = {
  '@node-rs/crc32': 'Checksums, which cover every batch, take about 6 times the CPU time.',
  koffi:
    'Compressing with zstd takes about 3.5 times the CPU time, socket.receive.buffer.bytes has no effect, ' +
    'and a broker on Linux cannot use sendfile.',
  'lz4-napi': 'Compressing with lz4 takes about 5 times the CPU time.',
  snappy: 'Compressing and decompressing with snappy take 5 to 6 times the CPU time.'
} satisfies Record<AddOnName, string>

const NEXT_STEP =
  'Weir works without it. If the package or its binary is not installed, run `npm install --include=optional` on ' +
  'that machine, instead of copying node_modules from another.'

export function assessAddOns({ missingAddOns }: Pick<SetupObservation, 'missingAddOns'>): Assessment {
  const findings = groupBy(missingAddOns, ({ name, reason }) => `${name} ${reason}`).map((same) => {
    const { name, reason } = same[0]!
    const brokers = same.flatMap(({ broker }) => broker ?? [])
    const places = [
      ...(brokers.length < same.length ? ['this client'] : []),
      ...(brokers.length > 0 ? [named('broker', brokers)] : [])
    ]
    const message = `The native add-on ${name} is unavailable on ${places.join(' and on ')}, because ${reason}.`
    return { ...classify('add-on-missing'), message: `${message} ${COSTS[name] ?? ''}`.trim(), nextStep: NEXT_STEP }
  })
  return { findings, passed: [] }
}
