// The scalar types of Protobuf.

import { ScalarType } from '@bufbuild/protobuf'
import { WireType } from '@bufbuild/protobuf/wire'
import type { FieldDescriptorProto } from '@bufbuild/protobuf/wkt'

import { toBoolean, toBytes, toFloat, toInteger } from '../convert.ts'

export type ScalarValue = number | bigint | boolean | string | Uint8Array

export interface Scalar {
  /** The keyword in a .proto file. */
  readonly name: Lowercase<keyof typeof ScalarType>
  readonly wireType: WireType
  /** Types of one family can read each other's data. */
  readonly family: string
  readonly zero: ScalarValue
  /** Returns undefined if an encoder's input is not a value of the type. */
  convert(value: unknown): ScalarValue | undefined
}

function integer(name: Scalar['name'], family: string, wireType = WireType.Varint): Scalar {
  const bits = name.endsWith('64') ? 64 : 32
  const isUnsigned = /^(uint|fixed)/.test(name)
  const convert = (value: unknown): ScalarValue | undefined => {
    const exact = toInteger(value)
    if (exact === undefined || exact !== (isUnsigned ? BigInt.asUintN(bits, exact) : BigInt.asIntN(bits, exact)))
      return undefined
    return bits === 64 ? exact : Number(exact)
  }
  return { name, family, wireType, zero: bits === 64 ? 0n : 0, convert }
}

function toSinglePrecision(value: unknown): number | undefined {
  const number = toFloat(value)
  return number !== undefined && Number.isFinite(Math.fround(number)) === Number.isFinite(number) ? number : undefined
}

/** UTF-8 cannot represent an unpaired surrogate. */
function toText(value: unknown): string | undefined {
  return typeof value === 'string' && !/\p{Cs}/u.test(value) ? value : undefined
}

/** Standard JSON also allows the URL-safe alphabet, and no padding. */
function toPaddedBase64(value: unknown): string | undefined {
  if (typeof value !== 'string') return undefined
  const text = value.replaceAll('-', '+').replaceAll('_', '/')
  return text.endsWith('=') ? text : text.padEnd(Math.ceil(text.length / 4) * 4, '=')
}

const { Varint, Bit32, Bit64, LengthDelimited } = WireType

export const SCALARS: Readonly<Record<ScalarType, Scalar>> = {
  [ScalarType.INT32]: integer('int32', 'varint'),
  [ScalarType.INT64]: integer('int64', 'varint'),
  [ScalarType.UINT32]: integer('uint32', 'varint'),
  [ScalarType.UINT64]: integer('uint64', 'varint'),
  [ScalarType.SINT32]: integer('sint32', 'zigzag'),
  [ScalarType.SINT64]: integer('sint64', 'zigzag'),
  [ScalarType.FIXED32]: integer('fixed32', 'fixed32', Bit32),
  [ScalarType.SFIXED32]: integer('sfixed32', 'fixed32', Bit32),
  [ScalarType.FIXED64]: integer('fixed64', 'fixed64', Bit64),
  [ScalarType.SFIXED64]: integer('sfixed64', 'fixed64', Bit64),
  [ScalarType.BOOL]: { name: 'bool', family: 'varint', wireType: Varint, zero: false, convert: toBoolean },
  [ScalarType.FLOAT]: { name: 'float', family: 'float', wireType: Bit32, zero: 0, convert: toSinglePrecision },
  [ScalarType.DOUBLE]: { name: 'double', family: 'double', wireType: Bit64, zero: 0, convert: toFloat },
  [ScalarType.STRING]: { name: 'string', family: 'bytes', wireType: LengthDelimited, zero: '', convert: toText },
  [ScalarType.BYTES]: {
    name: 'bytes',
    family: 'bytes',
    wireType: LengthDelimited,
    zero: new Uint8Array(),
    convert: (value) => toBytes(value) ?? toBytes(toPaddedBase64(value))
  }
}

/** Descriptors and the library give each scalar type the same number. */
export function scalarTypeOf(field: FieldDescriptorProto): ScalarType {
  return field.type as unknown as ScalarType
}

/** Returns the scalar type of a field that holds no messages. An enum is an int32. */
export function scalarOf(field: { readonly scalar: ScalarType | undefined }): Scalar {
  return SCALARS[field.scalar ?? ScalarType.INT32]
}
