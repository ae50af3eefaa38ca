// The files that a schema may import without a reference. No import is ever read from disk or from the network.

import { clone, type DescFile } from '@bufbuild/protobuf'
import * as wkt from '@bufbuild/protobuf/wkt'

import { readText } from './read-text.ts'
import type { SourceFile } from './source-file.ts'

export const WELL_KNOWN_DESCRIPTORS = Object.entries(wkt)
  .filter(([name]) => name.startsWith('file_'))
  .map(([, file]) => file as DescFile)

const WELL_KNOWN_FILES = new Map(WELL_KNOWN_DESCRIPTORS.map(({ proto }) => [proto.name, proto]))

/** Declares a message from groups such as `int32: x y`, numbering the fields from 1. */
function message(name: string, groups: string, rest = ''): string {
  const fields = groups.split('; ').flatMap((group) => {
    const [type, names = ''] = group.split(': ')
    return names.split(' ').map((field) => `${type} ${field}`)
  })
  return `message ${name} { ${fields.map((field, index) => `${field} = ${index + 1};`).join(' ')} ${rest} }`
}

function enumeration(name: string, values: string): string {
  return `enum ${name} { ${values
    .split(' ')
    .map((value, index) => `${value} = ${index};`)
    .join(' ')} }`
}

const importing = (name: string): string => `import "google/protobuf/${name}.proto";`

/** Each file's package is its folder. */
const DECLARATIONS = new Map(
  Object.entries({
    'google/type/calendar_period.proto': enumeration(
      'CalendarPeriod',
      'CALENDAR_PERIOD_UNSPECIFIED DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR'
    ),
    'google/type/color.proto':
      importing('wrappers') + message('Color', 'float: red green blue; protobuf.FloatValue: alpha'),
    'google/type/date.proto': message('Date', 'int32: year month day'),
    'google/type/datetime.proto':
      importing('duration') +
      message(
        'DateTime',
        'int32: year month day hours minutes seconds nanos',
        'oneof time_offset { protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; }'
      ) +
      message('TimeZone', 'string: id version'),
    'google/type/dayofweek.proto': enumeration(
      'DayOfWeek',
      'DAY_OF_WEEK_UNSPECIFIED MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY'
    ),
    'google/type/decimal.proto': message('Decimal', 'string: value'),
    'google/type/expr.proto': message('Expr', 'string: expression title description location'),
    'google/type/fraction.proto': message('Fraction', 'int64: numerator denominator'),
    'google/type/interval.proto':
      importing('timestamp') + message('Interval', 'protobuf.Timestamp: start_time end_time'),
    'google/type/latlng.proto': message('LatLng', 'double: latitude longitude'),
    'google/type/localized_text.proto': message('LocalizedText', 'string: text language_code'),
    'google/type/money.proto': message('Money', 'string: currency_code; int64: units; int32: nanos'),
    'google/type/month.proto': enumeration(
      'Month',
      'MONTH_UNSPECIFIED JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER'
    ),
    'google/type/phone_number.proto': `message PhoneNumber { ${message('ShortCode', 'string: region_code number')}
    oneof kind { string e164_number = 1; ShortCode short_code = 2; } string extension = 3; }`,
    'google/type/postal_address.proto': message(
      'PostalAddress',
      'int32: revision; string: region_code language_code postal_code sorting_code administrative_area locality ' +
        'sublocality; repeated string: address_lines recipients; string: organization'
    ),
    'google/type/quaternion.proto': message('Quaternion', 'double: x y z w'),
    'google/type/timeofday.proto': message('TimeOfDay', 'int32: hours minutes seconds nanos'),
    'confluent/meta.proto':
      importing('descriptor') +
      message('Meta', 'string: doc; map<string, string>: params; repeated string: tags; repeated Rule: rules') +
      message('Rule', 'string: name doc expr sql') +
      Object.entries({ File: 'file', Message: 'message', Field: 'field', Enum: 'enum', EnumValue: 'enum_value' })
        .map(([target, name]) => `extend google.protobuf.${target}Options { Meta ${name}_meta = 1088; }`)
        .join(' '),
    'confluent/type/decimal.proto': message('Decimal', 'bytes: value; uint32: precision; int32: scale'),
    'confluent/type/variant.proto': message('Variant', 'bytes: metadata value'),
    // Older versions of Confluent's Python client have the file under this path, and send no reference for it.
    'confluent/types/decimal.proto': 'import public "confluent/type/decimal.proto";'
  })
)

/** Returns a copy that the caller may modify. */
export function readBuiltInImport(path: string): SourceFile | undefined {
  const wellKnown = WELL_KNOWN_FILES.get(path)
  if (wellKnown)
    return {
      proto: clone(wkt.FileDescriptorProtoSchema, wellKnown),
      textOptions: new Map(),
      declaredEntries: new Set()
    }
  const declarations = DECLARATIONS.get(path)
  if (declarations === undefined) return undefined
  return readText(`syntax = "proto3"; package ${path.split('/').slice(0, -1).join('.')}; ${declarations}`, {
    tokens: 0
  })
}

let pathsByName: Map<string, string> | undefined

/** Returns the built-in import that declares a top-level type or extension. */
export function findBuiltInImport(fullName: string): string | undefined {
  pathsByName ??= new Map(
    [...WELL_KNOWN_FILES.keys(), ...DECLARATIONS.keys()].flatMap((path) => {
      const file = WELL_KNOWN_FILES.get(path) ?? (readBuiltInImport(path) as SourceFile).proto
      return [...file.messageType, ...file.enumType, ...file.extension].map(
        ({ name }) => [`${file.package}.${name}`, path] as const
      )
    })
  )
  return pathsByName.get(fullName)
}
