// Converts between the SDK's types for mirrors and the messages of the Mirrors service.

import type * as wire from '../../lib/rpc/messages.ts'
import type {
  MirrorFilter,
  MirrorListing,
  MirrorSasl,
  MirrorSchemaRegistry,
  MirrorSource,
  MirrorStatus
} from './mirror-types.ts'

const NO_PROGRESS = { copiedOffsets: 0, lagOffsets: -1, lagMs: 0, sizeBytes: 0, bytesPerSecond: 0, etaMs: -1 }

export function toConnection({ bootstrap, sasl, tls }: MirrorSource) {
  const extensions = Object.entries(sasl?.extensions ?? {})
    .map(([name, value]) => `${name}=${value}`)
    .join('\n')
  return {
    source: {
      addresses: [...bootstrap],
      tls: Boolean(tls),
      ca: tls?.ca ?? '',
      cert: tls?.cert ?? '',
      skipHostnameCheck: tls?.skipHostnameCheck ?? false,
      mechanism: sasl?.mechanism.toUpperCase() ?? '',
      username: sasl?.username ?? '',
      tokenEndpoint: sasl?.tokenEndpoint ?? '',
      scope: sasl?.scope ?? ''
    },
    secrets: {
      password: sasl?.password ?? '',
      token: sasl?.token ?? '',
      key: tls?.key ?? '',
      ...(extensions && { extensions })
    }
  }
}

export function toRegistry({ password = '', tls, token = '', url, user = '' }: MirrorSchemaRegistry) {
  return {
    url,
    username: user,
    ca: tls?.ca ?? '',
    cert: tls?.cert ?? '',
    secrets: { password, token, key: tls?.key ?? '' }
  }
}

export function toFilter(filter: MirrorFilter | null | undefined): Record<keyof MirrorFilter, string[]> {
  return { include: [...(filter?.include ?? [])], exclude: [...(filter?.exclude ?? [])] }
}

export function toMirrorListing({ settings, source, ...listing }: wire.MirrorListing): MirrorListing {
  return {
    ...listing,
    source: source ? toSource(source) : { bootstrap: [] },
    settings: {
      topics: toFilter(settings?.topics),
      groups: toFilter(settings?.groups),
      copyAcls: settings?.copyAcls ?? false,
      bytesPerSecond: settings?.bytesPerSecond ?? 0,
      replicationFactor: settings?.replicationFactor ?? 0
    }
  }
}

export function toMirrorStatus({ mirror, ...status }: wire.DescribeMirrorResponse): MirrorStatus {
  return {
    ...toMirrorListing(mirror!),
    ...status,
    progress: status.progress ?? NO_PROGRESS,
    topics: status.topics.map((topic) => ({ ...topic, progress: topic.progress ?? NO_PROGRESS }))
  }
}

function toSource(source: NonNullable<wire.MirrorListing['source']>): MirrorSource {
  const { addresses, ca, cert, mechanism, scope, skipHostnameCheck, tls, tokenEndpoint, username } = source
  const sasl = { mechanism: mechanism as MirrorSasl['mechanism'], username, tokenEndpoint, scope }
  return { bootstrap: addresses, ...(tls && { tls: { ca, cert, skipHostnameCheck } }), ...(mechanism && { sasl }) }
}
