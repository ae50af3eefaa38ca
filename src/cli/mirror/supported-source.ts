// Omits the settings of a source that the cluster cannot store yet, so that its file also works during an upgrade.

import type { Admin, MirrorSource } from '../../client/types.ts'
import { SASL_EXTENSIONS_LEVEL } from '../../lib/metadata/feature-level.ts'
import type { CommandRun } from '../command-run.ts'

export async function supportedSource(run: CommandRun, admin: Admin, source: MirrorSource): Promise<MirrorSource> {
  if (source.sasl?.extensions === undefined) return source
  const { featureLevel } = await admin.describeUpgrade()
  if (featureLevel >= SASL_EXTENSIONS_LEVEL) return source
  run.note(
    `warning: ignoring the SASL extensions: they need feature level ${SASL_EXTENSIONS_LEVEL}, ` +
      `but the cluster is at level ${featureLevel}`
  )
  return { ...source, sasl: { ...source.sasl, extensions: undefined } }
}
