// The resources whose settings admin requests can describe and alter.

import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../metadata/image.ts'

/** The kinds of resources that have settings, in the order of the gRPC enum ConfigScope. */
export const ADMIN_SCOPES = ['topic', 'broker', 'group'] as const
export type AdminScope = (typeof ADMIN_SCOPES)[number]

/** A topic, a group, a broker, or the cluster, which is the broker with an empty name. */
export interface AdminResource {
  readonly scope: AdminScope
  readonly name: string
}

/** Converts the resource of a gRPC request. An absent resource has the default values of its fields. */
export function adminResource(wire: { readonly scope: 0 | 1 | 2; readonly name: string } | null): AdminResource {
  return { scope: ADMIN_SCOPES[wire?.scope ?? 0], name: wire?.name ?? '' }
}

export function wireResource({ scope, name }: AdminResource): { scope: 0 | 1 | 2; name: string } {
  return { scope: ADMIN_SCOPES.indexOf(scope) as 0 | 1 | 2, name }
}

/** Lists all topics or brokers, or the groups that have settings. */
export function resourceNames(image: MetadataImage, scope: AdminScope): string[] {
  if (scope === 'broker') return [...image.brokers.keys()].sort((a, b) => a - b).map(String)
  return [...(scope === 'topic' ? image.topicIdByName : image.configs.groups).keys()].sort()
}

/** Returns the values that are stored for a resource, excluding defaults. */
export function storedEntries(image: MetadataImage, { scope, name }: AdminResource): ConfigEntries {
  const { topics, groups, brokers, cluster } = image.configs
  if (scope === 'topic') return topics.get(image.topicIdByName.get(name) ?? '') ?? NO_CONFIGS
  if (scope === 'group') return groups.get(name) ?? NO_CONFIGS
  return name === '' ? cluster : (brokers.get(Number(name)) ?? NO_CONFIGS)
}
