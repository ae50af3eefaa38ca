// The parts of csv-parse that Weir uses. The build embeds them in this module.

export { CsvError, parse, type Options } from 'csv-parse/sync'
