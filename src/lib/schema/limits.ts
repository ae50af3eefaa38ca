// The fixed limits of parsing schemas and of decoding records, which are the same for all formats.

/** The longest schema text that is parsed, in characters. A registry has a lower limit of its own. */
export const MAX_SCHEMA_LENGTH = 16 * 1024 * 1024

/** The deepest nesting in a schema's text. */
export const MAX_SCHEMA_DEPTH = 200

/** The most direct and indirect references of one schema. */
export const MAX_REFERENCES = 1000

/** The most incompatibilities that one comparison reports. */
export const MAX_INCOMPATIBILITIES = 20

/** The deepest nesting in a record. */
export const MAX_VALUE_DEPTH = 200

/** The most values in a record or a JSON text, including those that occupy no bytes. */
export const MAX_VALUE_ITEMS = 1_000_000

/** The most digits in a number. Converting a number between binary and decimal takes more than linear time. */
export const MAX_NUMBER_DIGITS = 1000
