// Decides which topic settings a mirror copies from its source.

import { lookup, TOPIC_KEYS } from './keys.ts'

/** These describe a cluster's durability and storage rather than a topic's data, so this cluster's own values apply. */
const LOCAL = /^(min\.insync\.replicas|unclean\.leader\.election\.enable|(flush|local|remote)\..*)$/

export function isMirroredSetting(name: string): boolean {
  return lookup(TOPIC_KEYS, name) !== undefined && !LOCAL.test(name)
}
