// Omits the settings of a source that the cluster cannot store yet, so that its file also works during an upgrade.

import type { Admin, MirrorSource } from '../../client/types.ts'
import { FEATURE_LEVELS } from '../../lib/base/features.ts'
import type { CommandRun } from '../command-run.ts'

export async function supportedSource(run: CommandRun, admin: Admin, source: MirrorSource): Promise<MirrorSource> {
  if (source.sasl?.extensions === undefined) return source
  const { featureLevel } = await admin.describeUpgrade()
  if (featureLevel >= FEATURE_LEVELS.saslExtensions) return source
  run.note(
    `warning: ignoring the SASL extensions: they need feature level ${FEATURE_LEVELS.saslExtensions}, ` +
      `but the cluster is at level ${featureLevel}`
  )
  return { ...source, sasl: { ...source.sasl, extensions: undefined } }
}
