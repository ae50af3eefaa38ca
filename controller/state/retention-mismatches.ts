// Describes the settings that delete data and on which the brokers disagree, with the remedy.

import { supports } from '../../src/lib/base/features.ts'
import { groupByKey } from '../../src/lib/base/maps.ts'
import { encodeMismatch } from '../../src/lib/base/mismatch-message.ts'
import { plural } from '../../src/lib/base/quantities.ts'
import {
  brokerValues,
  DELETION_SETTINGS,
  isMismatched,
  REMOVED_BROKER,
  safestValues
} from '../../src/lib/config/deletion-settings.ts'
import { BROKER_KEYS, brokerAliases, lookup } from '../../src/lib/config/keys.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'

/** A broker of release 0.3 publishes only its topic defaults, so with `hasOlderBroker` only those are compared. */
export function retentionMismatches(image: MetadataImage, hasOlderBroker: boolean): string[] {
  const caveat = hasOlderBroker ? ', except on brokers of release 0.3' : ''
  return [...DELETION_SETTINGS.keys()]
    .filter((name) => name !== 'remote.backup.retention.ms' || supports(image, 'backupRetention'))
    .filter(
      (name) => (!hasOlderBroker || lookup(BROKER_KEYS, name)!.defaultFor !== undefined) && isMismatched(image, name)
    )
    .map((name) => encodeMismatch(describeMismatch(image, name) + caveat, remedy(image, name)))
}

export function describeMismatch(image: MetadataImage, name: string): string {
  const values = brokerValues(image, name)
  const registered = [...values.keys()].filter((id) => id !== REMOVED_BROKER)
  const parts = [...groupByKey(registered, (id) => values.get(id)!)].map(
    ([value, ids]) => `${valueText(value)} on ${brokersText(ids)}`
  )
  if (values.has(REMOVED_BROKER)) parts.push(`${valueText(values.get(REMOVED_BROKER)!)} on a removed broker`)
  const safest = valueText(safestValues(image).get(name)!)
  return `the brokers disagree about ${name} (${parts.join('; ')}), so the safest value, ${safest}, applies to all`
}

function remedy(image: MetadataImage, name: string): string {
  const choose = `choose one value with \`weir config alter broker --set ${name}=VALUE\``
  for (const id of image.brokers.keys()) {
    const override = brokerAliases(name).find((alias) => image.configs.brokers.get(id)?.has(alias.name) === true)
    if (override !== undefined) return `${choose}, then run \`weir config alter broker ${id} --unset ${override.name}\``
  }
  return brokerValues(image, name).has(REMOVED_BROKER)
    ? choose
    : `give every broker's file the same value and restart the changed brokers, or ${choose}`
}

export function valueText(value: string): string {
  return value === '' ? 'empty' : value
}

export function brokersText(ids: readonly number[]): string {
  return `${plural(ids.length, 'broker')} ${ids.join(', ')}`
}
