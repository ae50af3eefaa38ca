// Runs a suite on each kind of bucket that STORES names.

import { startObjectServer, type ObjectServer, type ObjectServerKind } from '../../../../support/object-servers.ts'

const KINDS: readonly ObjectServerKind[] = ['directory', 'minio', 'seaweedfs']

export function describeOnStores(
  title: string,
  suite: (server: () => ObjectServer, kind: ObjectServerKind) => void
): void {
  for (const name of process.env['STORES']?.split(',') ?? KINDS) {
    const kind = KINDS.find((known) => known === name)
    if (kind === undefined) throw new Error(`STORES=${name}: expected some of ${KINDS.join(',')}`)
    describe(`${title} on ${kind}`, () => {
      let server: ObjectServer | undefined
      before(async () => {
        server = await startObjectServer(kind)
      })
      suite(() => server!, kind)
      after(() => server?.close())
    })
  }
}
