// Describes a message type to the library's codec in terms of the wire format alone.
//
// With a schema's own descriptors, the library would merge the fields `a_b` and `aB`, obey `jstype`, set aside
// extensions and unknown enum numbers, reorder map entries, and convert any type that has a well-known name.

import {
  type DescExtension,
  type DescField,
  type DescMessage,
  fromBinary,
  type Message,
  type Registry,
  ScalarType,
  toBinary
} from '@bufbuild/protobuf'
import { WireType } from '@bufbuild/protobuf/wire'
import { Edition, FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt'

import { getOrCreate, groupByKey } from '../../base/maps.ts'
import { isError } from '../../base/realms.ts'
import { type Field, isGroup, isImplicit, isRequired } from './fields.ts'
import { scalarOf } from './scalars.ts'

/** The library allocates each list and oneof of a message, which costs as much as visiting this many fields. */
const CONTAINER_WEIGHT = 32

/** A message as the library holds it. A map is a list of entries, and an enum is a number. */
export type WireMessage = Message & Record<string, unknown>

export interface Layout {
  readonly type: DescMessage
  /** The descriptor for `fromBinary` and `toBinary`. */
  readonly wire: DescMessage
  /** The fields and extensions, in ascending order of their numbers. */
  readonly slots: Map<number, Slot>
  /** The fields that every decoded value has, set or not. */
  readonly alwaysPresent: Slot[]
  /** The library's work for one empty message, in declared fields. Infinite if it cannot use `wire`. */
  weight: number
}

export interface Slot {
  readonly field: Field
  readonly wire: DescField
  /** The properties of a `WireMessage` for the field and its oneof. */
  readonly property: string
  readonly oneof: string | undefined
  readonly isRepeated: boolean
  /** The wire type of one item. */
  readonly wireType: WireType
  /** The layout of the field's message or map entry. */
  readonly child: Layout | undefined
}

const layouts = new WeakMap<DescMessage, Layout>()

/** `registry` supplies extensions. */
export function layoutOf(root: DescMessage, registry: Registry | undefined): Layout {
  const known = layouts.get(root)
  if (known) return known
  const added = new Map<DescMessage, Layout>()
  const find = (type: DescMessage): Layout => layouts.get(type) ?? getOrCreate(added, type, () => emptyLayout(type))
  const result = find(root)
  for (const [type, layout] of added) addFields(layout, [...extensionsOf(type, registry), ...type.fields], find)
  prepareCodecs([...added.values()])
  for (const [type, layout] of added) layouts.set(type, layout)
  return result
}

/** Returns the slots that a sparse message sets, and `others`, in ascending order of their numbers. */
export function slotsIn({ slots }: Layout, message: WireMessage, others: readonly Slot[] = []): Slot[] {
  const slotOf = (property: string): Slot => slots.get(Number(property.slice(1)))!
  const found = new Set(others)
  for (const property of Object.keys(message)) {
    const slot = slotOf(property)
    found.add(slot.oneof === undefined ? slot : slotOf((message[property] as { case: string }).case))
  }
  return [...found].sort((a, b) => a.field.number - b.field.number)
}

/** A list of numbers may also be packed. */
export function acceptsWireType(slot: Slot, wireType: WireType): boolean {
  return wireType === slot.wireType || (wireType === WireType.LengthDelimited && slot.isRepeated && !slot.child)
}

export function getSlot(message: WireMessage, { oneof, property }: Slot): unknown {
  if (oneof === undefined) return message[property]
  const chosen = message[oneof] as { case?: string; value?: unknown }
  return chosen.case === property ? chosen.value : undefined
}

export function setSlot(message: WireMessage, { oneof, property }: Slot, value: unknown): void {
  message[oneof ?? property] = oneof === undefined ? value : { case: property, value }
}

function emptyLayout(type: DescMessage): Layout {
  const file = { ...type.file, edition: Edition.EDITION_PROTO3 } as const
  return {
    type,
    wire: { ...type, file, typeName: 'Wire', fields: [], members: [] },
    slots: new Map(),
    alwaysPresent: [],
    weight: 0
  }
}

function addFields(layout: Layout, fields: Field[], find: (type: DescMessage) => Layout): void {
  const { alwaysPresent, slots, wire } = layout
  const oneofs = new Map<unknown, NonNullable<DescField['oneof']>>()
  const byNumber = new Map(fields.map((field) => [field.number, field]))
  for (const [number, field] of [...byNumber].sort(([a], [b]) => a - b)) {
    const child = field.fieldKind === 'map' ? entryLayout(field, find) : field.message && find(field.message)
    const isRepeated = field.fieldKind === 'list' || field.fieldKind === 'map'
    const property = `f${number}`
    const oneof =
      field.oneof && getOrCreate(oneofs, field.oneof, () => ({ ...field.oneof!, localName: property, fields: [] }))
    const itemKind = child ? 'message' : 'scalar'
    const wireField = {
      ...field,
      kind: 'field',
      parent: wire,
      localName: property,
      oneof,
      fieldKind: isRepeated ? 'list' : itemKind,
      listKind: itemKind,
      message: child?.wire,
      scalar: field.scalar ?? ScalarType.INT32,
      presence: Presence.EXPLICIT,
      longAsString: false
    } as DescField
    wire.fields.push(wireField)
    // `create` initializes only the members, so the other fields stay absent.
    if (isRepeated) wire.members.push(wireField)
    const wireType = isGroup(field) ? WireType.StartGroup : child ? WireType.LengthDelimited : scalarOf(field).wireType
    const slot = { field, wire: wireField, property, oneof: oneof?.localName, isRepeated, wireType, child }
    slots.set(number, slot)
    if (field.kind === 'field' && (isImplicit(field) || isRequired(field))) alwaysPresent.push(slot)
  }
  for (const oneof of oneofs.values()) wire.members.push(oneof)
  layout.weight = wire.fields.length + (CONTAINER_WEIGHT - 1) * wire.members.length
}

function entryLayout(map: DescField & { fieldKind: 'map' }, find: (type: DescMessage) => Layout): Layout {
  const layout = emptyLayout(map.parent)
  const key = { ...map, number: 1, fieldKind: 'scalar', scalar: map.mapKey, message: undefined, enum: undefined }
  addFields(layout, [key, { ...map, number: 2, fieldKind: map.mapKind }] as unknown[] as DescField[], find)
  return layout
}

const extensionTables = new WeakMap<Registry, Map<DescMessage, DescExtension[]>>()

function extensionsOf(type: DescMessage, registry: Registry | undefined): DescExtension[] {
  if (!registry) return []
  const table = getOrCreate(extensionTables, registry, () => {
    const extensions = [...registry].filter((each) => each.kind === 'extension')
    return groupByKey(extensions, ({ extendee }) => extendee)
  })
  return table.get(type) ?? []
}

/**
 * On first use, the library recurses through all reachable types. After a stack overflow it would keep codecs that lack
 * fields. Starting with the innermost types keeps the recursion shallow, except in a long cycle.
 */
function prepareCodecs(outermostFirst: readonly Layout[]): void {
  try {
    for (const { wire } of outermostFirst.toReversed()) toBinary(wire, fromBinary(wire, new Uint8Array()))
  } catch (error) {
    if (!isError(error, RangeError)) throw error
    for (const layout of outermostFirst) layout.weight = Infinity
  }
}
