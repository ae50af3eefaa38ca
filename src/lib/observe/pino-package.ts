// The parts of pino that Weir uses. The build embeds them in this module.

export { pino, stdTimeFunctions, type Logger as Pino } from 'pino'
